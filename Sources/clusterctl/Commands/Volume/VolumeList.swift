import APIClient
import HTTP
import Model

/// Lists the volumes of a node, or of all nodes.
enum VolumeList: Command {
    static let syntax = Syntax(
        path: ["volume", "ls"], summary: "List volumes on this node",
        options: [
            .flag("cluster", "List the volumes of all nodes, with their sizes and the tasks that are bound to them"),
            .repeated(
                "filter", short: "f", "KEY=VALUE", "Only volumes that match, such as dangling=true or label=team=red"),
            .flag("quiet", short: "q", "Print only names"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        if arguments.flag("cluster") {
            guard arguments.values("filter").isEmpty else {
                throw arguments.usage("--filter and --cluster cannot be used together")
            }
            let listing = clusterListing(
                try await session.engine.fetch([Fetched<VolumeSummary>].self, ["cluster", "volumes"]))
            return arguments.flag("quiet") ? session.console.write(listing.ids) : try session.show(listing)
        }
        let answer = try await session.engine.fetch(
            JSONValue.self, ["volumes"], query: arguments.filterQuery("filter"))
        let volumes = (answer["Volumes"]?.array ?? []).sorted { ($0["Name"]?.text ?? "") < ($1["Name"]?.text ?? "") }
        let listing = Listing(
            ["DRIVER": "Driver", "VOLUME NAME": "Name"],
            rows: volumes.map { volume in
                let name = volume["Name"]?.text ?? ""
                return .init(cells: [volume["Driver"]?.text ?? "", name], object: volume, id: name)
            })
        if arguments.flag("quiet") { return session.console.write(listing.ids) }
        try await session.show(listing, allNodes: "volume ls --cluster")
    }

    static func clusterListing(_ volumes: [Fetched<VolumeSummary>]) -> Listing {
        let sorted = volumes.sorted { ($0.value.name, $0.value.node) < ($1.value.name, $1.value.node) }
        var listing = Listing(
            [
                "VOLUME NAME": "Name", "NODE": "Node", "DRIVER": "Driver", "SIZE": "Size", "STATUS": "Status",
                "USED BY": "Users",
            ],
            rows: sorted.map { row in
                let volume = row.value
                let cells = [
                    volume.name, volume.node, volume.driver, volume.size.map(ByteSize.decimal) ?? "", volume.status,
                    volume.users.joined(separator: ", "),
                ]
                return .init(cells: cells, object: row.raw, id: volume.name)
            })
        guard sorted.contains(where: { $0.value.copies != nil }) else { return listing }
        listing.columns.append(.init(header: "COPIES", field: "Copies"))
        for (place, row) in sorted.enumerated() {
            let copies = (row.value.copies ?? []).map { copy in
                "\(copy.node) (\(copy.status == "ok" ? copy.age.map { "\(Int($0))s old" } ?? "ok" : copy.status))"
            }
            listing.rows[place].cells.append(copies.joined(separator: ", "))
        }
        return listing
    }
}

extension Arguments {
    /// A `filters` parameter of `KEY=VALUE` words, as docker sends it.
    func filterQuery(_ name: String) -> [(String, String?)] {
        var filters: [String: [String: JSONValue]] = [:]
        for word in values(name) {
            let (key, value) = word.split(at: "=")
            filters[key, default: [:]][value ?? ""] = .bool(true)
        }
        return filters.isEmpty ? [] : [("filters", JSONValue.object(filters.mapValues { .object($0) }).compact)]
    }
}
