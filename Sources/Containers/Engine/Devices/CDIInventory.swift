import DockerAPI
import Glibc
import Platform

/// The devices that vendors describe in the CDI directories of this node. It is read anew for each container: a driver that is updated
/// writes its files again.
struct CDIInventory: Sendable {
    static let standardDirectories = ["/etc/cdi", "/var/run/cdi"]

    struct Device: Sendable {
        var file: String
        /// For each container that gets any device of the file.
        var common: ContainerEdits
        var own: ContainerEdits
    }

    private enum Limits {
        static let fileBytes = 4 << 20
        /// Devices, and files with problems, that an error lists.
        static let listed = 20
    }

    let directories: [String]
    /// By their full names.
    private(set) var devices: [String: Device] = [:]
    /// What is wrong with files, each with its path. Other files are used all the same.
    private(set) var problems: [String] = []

    /// Blocks. A missing directory is an empty one.
    ///
    /// - Parameter directories: files of later ones count more.
    init(of directories: [String]) {
        self.directories = directories
        for directory in directories { read(directory) }
    }

    private mutating func read(_ directory: String) {
        let names: [String]
        do { names = try Files.list(directory) } catch {
            if error.errno != ENOENT { problems.append("\(directory): \(error.reason)") }
            return
        }
        // The file that has it, by the name of each device of this directory.
        var found: [String: String] = [:]
        for name in names where Self.isSpecification(name) {
            let file = "\(directory)/\(name)"
            do {
                let specification = try CDISpecification(Self.content(of: file))
                for device in specification.devices {
                    let name = "\(specification.kind)=\(device.name)"
                    if let other = found[name] {
                        problems.append("\(file): \(name) is also in \(other), so no container can use it")
                        devices[name] = nil
                        continue
                    }
                    found[name] = file
                    devices[name] = Device(file: file, common: specification.edits, own: device.edits)
                }
            } catch { problems.append("\(file): \(Terminal.harmless(error.message))") }
        }
    }

    /// Docker ignores `.yml` as well: a copy with that name must not conflict with the file that counts there. Editors leave hidden files.
    private static func isSpecification(_ name: String) -> Bool {
        !name.hasPrefix(bytes: ".") && [".json", ".yaml"].contains { name.hasSuffix($0) }
    }

    private static func content(of file: String) throws(EngineError) -> [UInt8] {
        do { return try Files.read(file, limit: Limits.fileBytes) } catch {
            throw EngineError(.invalid, error.reason)
        }
    }

    // MARK: Requests

    /// The changes that give a container all devices of its requests, each with the file that has them.
    ///
    /// - Throws: `EngineError` that says which devices there are.
    func edits(
        for requests: [HostOptions.DeviceRequest]
    ) throws(EngineError) -> [(file: String, edits: ContainerEdits)] {
        var result: [(file: String, edits: ContainerEdits)] = []
        var (names, files): (Set<String>, Set<String>) = ([], [])
        for request in requests {
            for name in try self.names(of: request) where names.insert(name).inserted {
                guard let device = devices[name] else {
                    throw EngineError(.invalid, "unresolvable CDI devices \(name.prefix(200)): \(summary)")
                }
                if files.insert(device.file).inserted { result.append((device.file, device.common)) }
                result.append((device.file, device.own))
                if let refusal = device.common.refusal ?? device.own.refusal {
                    throw EngineError(.unsupported, "\(device.file): \(name) cannot be used, because \(refusal)")
                }
            }
        }
        return result
    }

    /// GPUs are of the first kind that the node has.
    private func names(of request: HostOptions.DeviceRequest) throws(EngineError) -> [String] {
        if request.isByName { return request.deviceIDs ?? [] }
        let kinds = request.gpuKinds
        let present = kinds.first { kind in devices.keys.contains { $0.hasPrefix(bytes: "\(kind)=") } }
        guard let kind = present ?? kinds.first else { throw EngineError(.unsupported, request.selectionFailure) }
        let names = request.names(of: kind)
        guard present != nil || names.isEmpty || names.contains(where: { devices[$0] != nil }) else {
            throw EngineError(
                .invalid,
                "\(request.selectionFailure): \(summary). The vendor's program describes GPUs, for example "
                    + "'nvidia-ctk cdi generate --output=/etc/cdi/nvidia.yaml'")
        }
        return names
    }

    /// Which devices there are, and where they are looked for.
    private var summary: String {
        guard !directories.isEmpty else { return "clusterd runs with '--cdi-spec-dir off'" }
        let names = devices.keys.sorted()
        let list = names.prefix(Limits.listed).joined(separator: ", ") + (names.count > Limits.listed ? ", ..." : "")
        let text = "\(directories.joined(separator: " and ")) describe \(names.isEmpty ? "no device" : list)"
        let wrong = problems.prefix(Limits.listed).map { "(\($0.prefix(400)))" }
        return ([text] + wrong).joined(separator: " ")
    }
}
