import APIClient
import HTTP
import Model
import Platform

/// Lists the images of a node.
enum ImageList: Command {
    static let syntax = Syntax(
        path: ["image", "ls"], summary: "List images on this node",
        options: [
            .flag("cluster", "List the images of all nodes"),
            .flag("no-trunc", "Do not shorten IDs"), .flag("quiet", short: "q", "Print only IDs"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        if arguments.flag("cluster") {
            let images = try await session.engine.fetch([Fetched<ClusterImage>].self, ["cluster", "images"])
            let listing = clusterListing(
                images, nodes: try await session.engine.nodeNames(), isTruncated: !arguments.flag("no-trunc"))
            if arguments.flag("quiet") { return session.console.write(listing.ids) }
            return try session.show(listing)
        }
        let images = try await session.engine.fetch([Fetched<ImageSummary>].self, ["images", "json"])
        let listing = listing(images, now: session.now, isTruncated: !arguments.flag("no-trunc"))
        if arguments.flag("quiet") { return session.console.write(listing.ids) }
        try await session.show(listing, allNodes: "image ls --cluster")
    }

    /// One row for each name; nodes by their names.
    static func clusterListing(
        _ images: [Fetched<ClusterImage>], nodes: [String: String], isTruncated: Bool
    ) -> Listing {
        var listing = Listing([
            "REPOSITORY": "Repository", "TAG": "Tag", "IMAGE ID": "ID", "SIZE": "Size", "NODES": "Nodes",
        ])
        for image in images {
            let value = image.value
            let id = isTruncated ? value.id.shortened : value.id
            let places = value.nodes.map { nodes[$0] ?? $0 }.sorted().joined(separator: ", ")
            for name in names(tags: value.names, digests: value.origins) {
                let colon = name.utf8.lastIndex(of: UInt8(ascii: ":")) ?? name.endIndex
                listing.rows.append(
                    .init(
                        cells: [
                            String(name[..<colon]), String(name[colon...].dropFirst()), id,
                            ByteSize.decimal(value.size), places,
                        ], object: image.raw, id: id))
            }
        }
        listing.rows.sort { $0.cells.lexicographicallyPrecedes($1.cells) }
        return listing
    }

    /// An image of a service often has no tag, but a repository.
    static func names(tags: [String], digests: [String]) -> [String] {
        if !tags.isEmpty { return tags }
        let repositories = Set(digests.map { $0.cut(byte: "@").before })
        return repositories.isEmpty ? ["<none>:<none>"] : repositories.sorted().map { "\($0):<none>" }
    }

    static func listing(_ images: [Fetched<ImageSummary>], now: Timestamp, isTruncated: Bool) -> Listing {
        var listing = Listing([
            "REPOSITORY": "Repository", "TAG": "Tag", "IMAGE ID": "ID", "CREATED": "CreatedSince", "SIZE": "Size",
        ])
        for image in images {
            let value = image.value
            for name in names(tags: value.tags, digests: value.digests).sorted() {
                let colon = name.lastIndex(byte: ":") ?? name.endIndex
                listing.rows.append(
                    .init(
                        cells: [
                            String(name[..<colon]), String(name[colon...].dropFirst()),
                            isTruncated ? value.id.shortened : value.id,
                            value.created > 0 ? DurationText.ago(Timestamp(seconds: value.created), now: now) : "",
                            ByteSize.decimal(value.size),
                        ], object: image.raw, id: isTruncated ? value.id.shortened : value.id))
            }
        }
        listing.rows.sort { $0.cells.lexicographicallyPrecedes($1.cells) }
        return listing
    }
}

/// One element of `GET /images/json`.
struct ImageSummary: Decodable, Sendable {
    var id: String
    var tags: [String]
    /// By which registries know it, `nginx@sha256:...`.
    var digests: [String]
    /// Seconds since 1970.
    var created: Int64
    var size: Int64

    enum CodingKeys: String, CodingKey {
        case id = "Id"
        case tags = "RepoTags"
        case digests = "RepoDigests"
        case created = "Created"
        case size = "Size"
    }

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        id = try container.decode(String.self, forKey: .id)
        tags = try container.decodeIfPresent([String].self, forKey: .tags) ?? []
        digests = try container.decodeIfPresent([String].self, forKey: .digests) ?? []
        created = try container.decodeIfPresent(Int64.self, forKey: .created) ?? 0
        size = try container.decodeIfPresent(Int64.self, forKey: .size) ?? 0
    }
}
