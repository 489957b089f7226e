import APIClient
import HTTP

/// Shows how much of a node's disk is used, and by what.
enum SystemUsage: Command {
    static let syntax = Syntax(
        path: ["system", "df"], summary: "Show how much disk space images, containers and volumes use on this node",
        options: [.flag("verbose", short: "v", "List each image, container and volume")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let usage = try await session.engine.fetch(JSONValue.self, ["system", "df"])
        guard arguments.flag("verbose") else { return try await session.show(summary(usage), allNodes: "data") }
        for (name, member, size) in [
            ("Images", "Images", ["Size"]), ("Containers", "Containers", ["SizeRw"]),
            ("Volumes", "Volumes", ["UsageData", "Size"]),
        ] {
            session.console.line("\(name):")
            let rows = (usage[member]?.array ?? []).map { object in
                let names = object["RepoTags"] ?? object["Names"]
                let title = object["Name"]?.text ?? names?.array?.first?.text ?? object["Id"]?.text?.shortened ?? ""
                return [title, ByteSize.decimal(bytes(object, size))]
            }
            session.console.line(FieldList.text(rows))
        }
        await session.noteOtherNodes("data")
    }

    static func summary(_ usage: JSONValue) -> Listing {
        let images = usage["Images"]?.array ?? []
        let containers = usage["Containers"]?.array ?? []
        let volumes = usage["Volumes"]?.array ?? []
        let isImageUsed = { (image: JSONValue) in (image["Containers"]?.integer ?? 0) > 0 }
        let isVolumeUsed = { (volume: JSONValue) in (volume["UsageData"]?["RefCount"]?.integer ?? 0) > 0 }
        let isRunning = { (container: JSONValue) in ["running", "paused"].contains(container["State"]?.text ?? "") }
        let layers = usage["LayersSize"]?.integer ?? 0
        let size = { (objects: [JSONValue], path: [String]) in objects.reduce(0) { $0 + bytes($1, path) } }
        return Listing(
            [
                "TYPE": "Type", "TOTAL": "TotalCount", "ACTIVE": "Active", "SIZE": "Size", "RECLAIMABLE": "Reclaimable",
            ],
            rows: [
                row(
                    "Images", images.count, images.count(where: isImageUsed), layers,
                    layers - size(images.filter(isImageUsed), ["Size"])
                        + size(images.filter(isImageUsed), ["SharedSize"])),
                row(
                    "Containers", containers.count, containers.count(where: isRunning), size(containers, ["SizeRw"]),
                    size(containers.filter { !isRunning($0) }, ["SizeRw"])),
                row(
                    "Local Volumes", volumes.count, volumes.count(where: isVolumeUsed),
                    size(volumes, ["UsageData", "Size"]),
                    size(volumes.filter { !isVolumeUsed($0) }, ["UsageData", "Size"])),
            ])
    }

    private static func row(_ type: String, _ count: Int, _ active: Int, _ size: Int64, _ free: Int64) -> Listing.Row {
        let share = size > 0 ? " (\(min(100, free * 100 / size))%)" : ""
        return .init(
            cells: [type, "\(count)", "\(active)", ByteSize.decimal(size), ByteSize.decimal(min(free, size)) + share],
            object: .object([
                "Type": .string(type), "TotalCount": .integer(Int64(count)), "Active": .integer(Int64(active)),
                "Size": .integer(size), "Reclaimable": .integer(min(free, size)),
            ]), id: type)
    }

    /// A size that is not known is -1.
    private static func bytes(_ object: JSONValue, _ path: [String]) -> Int64 {
        max(0, path.reduce(Optional(object)) { $0?[$1] }?.integer ?? 0)
    }
}
