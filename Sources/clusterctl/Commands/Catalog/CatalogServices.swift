import APIClient
import HTTP

/// Lists the services of the catalog.
enum CatalogServices: Command {
    static let syntax = Syntax(
        path: ["catalog", "services"], summary: "List the services of the catalog",
        options: [CatalogCall.filter, .flag("quiet", short: "q", "Print only names")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let answer = try await CatalogCall.fetch(.services, arguments, session)
        guard case .object(let services) = answer else { throw CatalogCall.unexpected }
        let rows = services.sorted { $0.key < $1.key }.map { name, tags in
            Listing.Row(
                cells: [name, CatalogCall.words(tags)], object: .object(["Name": .string(name), "Tags": tags]), id: name
            )
        }
        try CatalogCall.show(Listing(["NAME": "Name", "TAGS": "Tags"], rows: rows), arguments, session)
    }
}
