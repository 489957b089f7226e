import APIClient
import HTTP
import Model
import Platform

/// Lists the containers of a node.
enum ContainerList: Command {
    static let syntax = Syntax(
        path: ["container", "ls"], summary: "List containers on this node",
        options: [
            .flag("all", short: "a", "Include stopped containers"),
            .repeated(
                "filter", short: "f", "KEY=VALUE", "Only containers that match, such as status=exited or label=a=b"),
            .value("last", short: "n", "N", "Only the newest N, including stopped ones"),
            .flag("latest", short: "l", "Only the newest one, even if it is stopped"),
            .flag("no-trunc", "Do not shorten IDs and commands"),
            .flag("size", short: "s", "Show the size of each container's writable layer"),
            .flag("quiet", short: "q", "Print only IDs"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var query = arguments.filterQuery("filter")
        if arguments.flag("all") { query.append(("all", "1")) }
        if arguments.flag("size") { query.append(("size", "1")) }
        let last = arguments.flag("latest") ? 1 : try arguments.integer("last", in: 0...(.max))
        if let last { query.append(("limit", "\(last)")) }
        let containers = try await session.engine.fetch([JSONValue].self, ["containers", "json"], query: query)
        let listing = listing(
            containers, now: session.now, isTruncated: !arguments.flag("no-trunc"), hasSizes: arguments.flag("size"))
        if arguments.flag("quiet") { return session.console.write(listing.ids) }
        try await session.show(listing, allNodes: ProjectStack.hasComposeFile ? "stack ps" : "task ls")
    }

    static func listing(_ containers: [JSONValue], now: Timestamp, isTruncated: Bool, hasSizes: Bool = false) -> Listing
    {
        let columns: KeyValuePairs = [
            "CONTAINER ID": "ID", "IMAGE": "Image", "COMMAND": "Command", "CREATED": "RunningFor", "STATUS": "Status",
            "PORTS": "Ports", "NAMES": "Names", "SIZE": "Size",
        ]
        let shown = columns.dropLast(hasSizes ? 0 : 1).map { Listing.Column(header: $0.key, field: $0.value) }
        var listing = Listing(
            columns: shown,
            rows: containers.map { container in
                let id = container["Id"]?.text ?? ""
                let names = (container["Names"]?.array ?? []).compactMap(\.text).map {
                    $0.hasPrefix("/") ? String($0.dropFirst()) : $0
                }
                let command = "\"\(container["Command"]?.text ?? "")\""
                let created = Timestamp(seconds: container["Created"]?.integer ?? 0)
                return .init(
                    cells: [
                        isTruncated ? id.shortened : id, container["Image"]?.text ?? "",
                        isTruncated ? Terminal.truncated(command, to: 20) : command,
                        DurationText.ago(created, now: now),
                        container["Status"]?.text ?? "", ports(container["Ports"]?.array ?? []),
                        names.joined(separator: ","),
                    ] + (hasSizes ? [size(container)] : []), object: container, id: isTruncated ? id.shortened : id)
            })
        listing.wholeFields.insert("Names")
        if isTruncated { listing.spareFields = ["Command", "RunningFor", "Image"] }
        return listing
    }

    /// `12B (virtual 5MB)`.
    private static func size(_ container: JSONValue) -> String {
        let bytes = { (name: String) in ByteSize.decimal(container[name]?.integer ?? 0) }
        return "\(bytes("SizeRw")) (virtual \(bytes("SizeRootFs")))"
    }

    private static func ports(_ ports: [JSONValue]) -> String {
        ports.map { port in
            let inside = "\(port["PrivatePort"]?.integer ?? 0)/\(port["Type"]?.text ?? "tcp")"
            guard let outside = port["PublicPort"]?.integer else { return inside }
            return "\(port["IP"]?.text ?? "0.0.0.0"):\(outside)->\(inside)"
        }.joined(separator: ", ")
    }
}
