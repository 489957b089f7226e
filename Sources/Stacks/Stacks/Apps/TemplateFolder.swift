import APIClient
package import Model
import Platform

/// A folder of templates in Dokploy's format: one folder for each, at its top or below `blueprints`. No link leads out of a template.
package struct TemplateFolder: Sendable {
    /// The picture of a template.
    struct Logo: Encodable {
        let type: String
        let data: Base64Bytes

        enum CodingKeys: String, CodingKey {
            case type = "Type"
            case data = "Data"
        }
    }

    /// The content of `meta.json`.
    private struct Meta: Decodable {
        var name: String?
        var version: String?
        var description: String?
        var logo: String?
        var tags: [String]?
    }

    private enum Limits {
        static let templates = 10_000
        /// A release keeps both texts.
        static let textBytes = 400 << 10
        /// The entries below `files`, which may have `textBytes` together.
        static let files = 200
        static let logoBytes = 1 << 20
        static let descriptionCharacters = 500
    }

    private static let pictureTypes = [
        "svg": "image/svg+xml", "png": "image/png", "jpg": "image/jpeg", "jpeg": "image/jpeg", "webp": "image/webp",
        "ico": "image/x-icon",
    ]

    private let root: String
    private let isBuiltIn: Bool

    /// - Parameter isBuiltIn: whether it has the templates that come with Martlet.
    package init(at path: String, isBuiltIn: Bool = false) throws {
        self.isBuiltIn = isBuiltIn
        guard let folder = Files.resolved(path), Files.isDirectory(folder) else {
            throw Failure("the templates at \(path) are neither a directory nor a git URL")
        }
        root = Files.isDirectory(folder + "/blueprints") ? folder + "/blueprints" : folder
    }

    /// Fetches the newest commit of a repository below an empty folder.
    ///
    /// - Returns: the path of its files.
    package static func fetch(_ address: String, into folder: String, with given: Git) async throws -> String {
        var git = given
        git.directory = folder + "/git"
        try Files.createDirectories(folder + "/git")
        defer { try? Files.remove(folder + "/git") }
        try await git.run(["init", "--bare", "--quiet", "."])
        do { try await git.run(["fetch", "--quiet", "--depth", "1", "--", address, "HEAD"]) } catch {
            throw Failure("cannot fetch the templates: \(error)")
        }
        return try await Checkout("FETCH_HEAD", with: git, in: folder).root
    }

    /// Sorted by their IDs.
    package func summaries() throws -> [AppTemplate.Summary] {
        try Files.list(root).sorted().prefix(Limits.templates).filter(exists).map(summary)
    }

    package func template(_ id: String) throws -> AppTemplate {
        guard exists(id) else {
            let near = Suggestion.nearest(to: id, among: try Files.list(root).filter(exists))
            throw Failure(
                "there is no template \(id.prefix(80))",
                hint: near.map { "Did you mean \($0)?" } ?? "Run 'clusterctl app search' to list them.")
        }
        let texts = try [AppTemplate.settingsFile, AppTemplate.composeFile].map { name in
            do { return try SavedText(read(name, of: id, limit: Limits.textBytes)).text } catch {
                throw Failure("\(name) of the template \(id) cannot be read: \(error)")
            }
        }
        var template = AppTemplate(summary(of: id), settings: texts[0], compose: texts[1])
        do { template.files = try files(of: id) } catch {
            throw Failure("the files of the template \(id) cannot be read: \(error)")
        }
        return template
    }

    /// See `AppTemplate.files`.
    private func files(of id: String) throws -> [String: String]? {
        var texts: [String: String] = [:]
        var pending = Files.isDirectory("\(root)/\(id)/files") ? ["files"] : []
        var (entries, bytes) = (0, 0)
        while let path = pending.popLast() {
            if Files.isDirectory("\(root)/\(id)/\(path)") {
                pending += try Files.list("\(root)/\(id)/\(path)").map { "\(path)/\($0)" }
            } else {
                let content = try read(path, of: id, limit: Limits.textBytes)
                guard let text = String(validating: content, as: UTF8.self) else {
                    throw Failure("\(Terminal.harmless(path)) is not UTF-8 text")
                }
                texts[path] = text
                bytes += content.count
            }
            entries += 1
            guard entries <= Limits.files, bytes <= Limits.textBytes else {
                throw Failure("there can be up to \(Limits.files) files with \(Limits.textBytes >> 10) KiB in all")
            }
        }
        return texts.isEmpty ? nil : texts
    }

    /// Nil if the template has no picture of a known type.
    func logo(of id: String) -> Logo? {
        guard exists(id), let name = meta(of: id)?.logo,
            let type = Self.pictureTypes[name.split(byte: ".").last?.lowercased() ?? ""],
            let bytes = try? read(name, of: id, limit: Limits.logoBytes)
        else { return nil }
        return Logo(type: type, data: Base64Bytes(bytes))
    }

    private func exists(_ id: String) -> Bool {
        id.utf8.first?.isAlphanumeric == true && id.utf8.allSatisfy { $0.isAlphanumeric || "-_.".utf8.contains($0) }
            && Files.exists("\(root)/\(id)/\(AppTemplate.settingsFile)")
    }

    private func read(_ name: String, of id: String, limit: Int) throws -> [UInt8] {
        guard let path = Files.resolved("\(root)/\(id)/\(name)"), Files.isWithin(path, "\(root)/\(id)") else {
            throw Failure("it is not in the template's directory")
        }
        return try Files.read(path, limit: limit)
    }

    private func meta(of id: String) -> Meta? {
        try? JSON.decode(
            Meta.self, from: Array(SavedText.withoutMark(read("meta.json", of: id, limit: Limits.textBytes))))
    }

    private func summary(of id: String) -> AppTemplate.Summary {
        let meta = meta(of: id)
        let shown = { (text: String) in
            Terminal.harmless(String(text.unicodeScalars.prefix(Limits.descriptionCharacters)))
        }
        var summary = AppTemplate.Summary(id: id)
        summary.name = meta?.name.map(shown)
        summary.version = meta?.version.map(shown)
        summary.description = meta?.description.map(shown)
        summary.tags = meta?.tags?.prefix(20).map(shown)
        summary.isBuiltIn = isBuiltIn ? true : nil
        return summary
    }
}
