import APIClient
import HTTP
import Platform

/// Finds images in registries.
enum ImageSearch: Command {
    static let syntax = Syntax(
        path: ["image", "search"], summary: "Search Docker Hub or another registry for images",
        positionals: [.init("TERM", "Words to search for, or REGISTRY/WORDS")],
        options: [
            .flag("list-tags", "List the tags of the repository TERM"),
            .value("limit", "N", "Maximum number of results (default 25)"),
            .flag("no-trunc", "Do not shorten descriptions"),
        ],
        examples: [
            .init("clusterctl image search registry.example/web", "Search a registry"),
            .init("clusterctl image search --list-tags nginx", "List the tags of nginx"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let term = arguments.positionals[0]
        let headers = try await RegistryLogins(session.environment).headers(for: term)
        if arguments.flag("list-tags") {
            let response = try await session.engine.open(.get, ["images", term, "tags"], headers: headers)
            for tag in try await response.decode([String].self) { session.console.line(Terminal.harmless(tag)) }
            return
        }
        let limit = try arguments.integer("limit", in: 1...100) ?? 25
        let response = try await session.engine.open(
            .get, ["images", "search"], query: [("term", term), ("limit", "\(limit)")], headers: headers)
        let found = try await response.decode([JSONValue].self)
        try session.show(listing(found, isTruncated: !arguments.flag("no-trunc")))
    }

    static func listing(_ found: [JSONValue], isTruncated: Bool) -> Listing {
        var listing = Listing([
            "NAME": "Name", "DESCRIPTION": "Description", "STARS": "StarCount", "OFFICIAL": "IsOfficial",
        ])
        for object in found {
            let description = Terminal.harmless(object["description"]?.text ?? "")
            let name = object["name"]?.text ?? ""
            listing.rows.append(
                .init(
                    cells: [
                        name, isTruncated ? Terminal.truncated(description, to: 45) : description,
                        "\(object["star_count"]?.integer ?? 0)", object["is_official"] == .bool(true) ? "[OK]" : "",
                    ], object: object, id: name))
        }
        return listing
    }
}
