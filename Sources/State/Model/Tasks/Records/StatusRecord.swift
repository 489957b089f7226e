internal import Platform

/// The binary form of a task's status.
struct StatusRecord {
    let status: TaskStatus
    /// The whole status as it was written, if it has more than the usual members: an error, for example.
    let json: [UInt8]?

    func write(to writer: inout ByteWriter) {
        writer.optional(json) { $0.data($1) }
        guard json == nil else { return }
        writer.time(status.timestamp)
        writer.string(status.state.rawValue)
        writer.optional(status.message) { $0.string($1) }
        writer.optional(status.containerStatus) { writer, container in
            writer.optional(container.containerID) { $0.string($1) }
            writer.optional(container.pid) { $0.integer(Int64($1)) }
            writer.optional(container.exitCode) { $0.integer(Int64($1)) }
            writer.optional(container.exposedPorts) { writer, ports in writer.list(ports) { $0.integer($1) } }
        }
    }
}

extension StatusRecord {
    init(_ status: TaskStatus) throws {
        var usual = TaskStatus(timestamp: status.timestamp, state: status.state, message: status.message)
        if let container = status.containerStatus {
            usual.containerStatus = .init(
                containerID: container.containerID, pid: container.pid, exitCode: container.exitCode)
            usual.containerStatus?.exposedPorts = container.exposedPorts
        }
        self.init(status: status, json: usual == status ? nil : try JSON.encode(status))
    }

    init(from reader: inout RecordReader) throws {
        json = try reader.optional { try $0.data() }
        if let json {
            status = try JSON.decode(TaskStatus.self, from: json)
            return
        }
        status = try TaskStatus(
            timestamp: reader.time(), state: reader.state(), message: reader.optional { try $0.string() },
            containerStatus: reader.optional(Self.container))
    }

    private static func container(from reader: inout RecordReader) throws -> TaskStatus.ContainerStatus {
        var container = TaskStatus.ContainerStatus(containerID: try reader.optional { try $0.string() })
        container.pid = try reader.optional { Int(try $0.integer(Int64.self)) }
        container.exitCode = try reader.optional { Int(try $0.integer(Int64.self)) }
        container.exposedPorts = try reader.optional { reader in try reader.list { try $0.integer(UInt16.self) } }
        return container
    }
}
