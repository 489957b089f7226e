import APIClient
import HTTP

/// Shows what a node is and has.
enum Info: Command {
    static let syntax = Syntax(path: ["info"], summary: "Show system information about this node")
    static let acceptsOldDaemon: Bool = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let info = try await session.engine.fetch(JSONValue.self, ["info"])
        if case .table = session.format {
        } else {
            if case .json = session.format { return session.console.line(info.pretty) }
            return try session.show([info])
        }
        session.console.write(FieldList.text(rows(info)))
    }

    static func rows(_ info: JSONValue) -> [[String]] {
        let plain = { (name: String) in info[name]?.plain ?? "" }
        let swarm = info["Swarm"]
        let isMember = swarm?["LocalNodeState"]?.text == "active"
        var rows = [
            ["Name", plain("Name")], ["Version", plain("ServerVersion")],
            [
                "Containers",
                "\(plain("Containers")): \(plain("ContainersRunning")) running, \(plain("ContainersPaused")) paused, "
                    + "\(plain("ContainersStopped")) stopped",
            ], ["Images", plain("Images")], ["Cluster", swarm?["LocalNodeState"]?.text ?? "inactive"],
        ]
        if isMember {
            rows.append(["Node ID", swarm?["NodeID"]?.text ?? ""])
            rows.append(["Role", swarm?["ControlAvailable"] == .bool(true) ? "manager" : "worker"])
        }
        rows += [
            ["Operating system", plain("OperatingSystem")], ["Kernel", plain("KernelVersion")],
            ["Architecture", plain("Architecture")], ["CPUs", plain("NCPU")],
            ["Memory", ByteSize.binary(info["MemTotal"]?.integer ?? 0)], ["Runtime", plain("DefaultRuntime")],
            ["Storage driver", plain("Driver")], ["Log driver", plain("LoggingDriver")],
            ["Cgroups", "version \(plain("CgroupVersion")), driver \(plain("CgroupDriver"))"],
            ["Data directory", plain("DockerRootDir")],
        ]
        return rows + (info["Warnings"]?.array ?? []).map { ["Warning", $0.plain] }
    }
}
