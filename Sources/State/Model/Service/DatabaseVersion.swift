import Platform

/// The major version of a well-known database image. Another one may be unable to read the files, or converts them for good.
package struct DatabaseVersion {
    private enum Product: String {
        case postgres = "PostgreSQL"
        case mysql = "MySQL"
        case mariadb = "MariaDB"
        case mongo = "MongoDB"
    }

    /// The known databases, by the last part of the repository's name.
    private static let products: [String: Product] = [
        "postgres": .postgres, "postgresql": .postgres, "postgis": .postgres, "mysql": .mysql, "mysql-server": .mysql,
        "mariadb": .mariadb, "mongo": .mongo, "mongodb": .mongo, "mongodb-community-server": .mongo,
    ]
    /// Their tags have their own version, and that of PostgreSQL after `pg`: `2.17.2-pg16`.
    private static let postgresExtensions: Set = ["pgvector", "pgvecto-rs", "timescaledb", "timescaledb-ha"]

    private let product: Product
    private let tag: String
    /// The numbers that name the major version, as far as the tag has them. Empty for a tag such as `latest`.
    private let numbers: [Int]

    /// A warning if a change gives the service another major version of its database.
    package static func warnings(for service: Service, after former: Service?) -> [String] {
        guard let old = DatabaseVersion(former?.spec), let new = DatabaseVersion(service.spec),
            old.product == new.product, old.numbers != new.numbers
        else { return [] }
        let isCertain = zip(old.numbers, new.numbers).contains { $0 != $1 }
        guard isCertain || old.numbers.isEmpty || new.numbers.isEmpty else { return [] }
        let risk =
            new.product == .postgres
            ? "Another major version does not start on the current files, so move the data with a dump"
            : "Another major version may refuse the current files, or convert them so that a rollback cannot read them"
        return [
            "\(service.name ?? service.id) \(isCertain ? "changes" : "may change") the major version of \(new.product.rawValue), "
                + "from \(old.text) to \(new.text). \(risk). Make a backup first"
        ]
    }

    /// Whether it is the image of a well-known database server.
    public static func isDatabase(_ image: PinnedImage) -> Bool {
        let name = String(image.repository.split(byte: "/").last ?? "")
        return products[name] != nil || postgresExtensions.contains(name) || ["redis", "valkey"].contains(name)
    }

    /// Whether the first two numbers of an image's tags name its major version.
    package static func hasSeries(_ image: PinnedImage) -> Bool {
        let product = products[String(image.repository.split(byte: "/").last ?? "")]
        return product != nil && (product != .postgres || image.tag.hasPrefix(bytes: "9"))
    }

    /// Whether the tags of an image begin with a version of PostgreSQL, whose second number counts corrections.
    package static func isPostgres(_ image: PinnedImage) -> Bool {
        products[String(image.repository.split(byte: "/").last ?? "")] == .postgres || image.tag.hasPrefix(bytes: "pg")
    }

    private init?(_ spec: ServiceSpec?) {
        guard let image = spec?.taskTemplate.containerSpec.map({ PinnedImage($0.image) }),
            let name = image.repository.split(byte: "/").last.map(String.init)
        else { return nil }
        tag = image.tag
        let words = tag.split(byte: "-")
        let version: Substring?
        if Self.postgresExtensions.contains(name) {
            product = .postgres
            version = words.compactMap { $0.after(bytes: "pg") }.first
        } else if let known = Self.products[name] {
            product = known
            version = words.first
        } else {
            return nil
        }
        let all = (version ?? "").split(byte: ".").map { Int($0) }.prefix { $0 != nil }.compactMap(\.self)
        // Since PostgreSQL 10, the second number counts corrections. The others name their series by two numbers.
        numbers = Array(all.prefix(product == .postgres && all.first ?? 0 >= 10 ? 1 : 2))
    }

    private var text: String {
        numbers.isEmpty ? String(tag.prefix(40)) : numbers.map(String.init).joined(separator: ".")
    }
}
