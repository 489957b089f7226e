import DockerAPI
import Engine
import Glibc
import Platform

/// The driver `glusterfs`: mounts a volume of GlusterFS servers while containers of this node use it.
struct GlusterDriver: VolumeDriver {
    /// The options `servers` and `volume`.
    struct Source: Equatable {
        let servers: [String]
        /// The name of the GlusterFS volume.
        let volume: String
        /// The folder of the volume that is mounted; nil mounts the whole volume.
        let folder: String?

        init(_ options: [String: String], name: String) throws(EngineError) {
            let refusal = { (text: String) in EngineError(.invalid, "create \(name): \(text)") }
            if let unknown = options.keys.sorted().first(where: { !["servers", "volume"].contains($0) }) {
                throw refusal(
                    "the driver glusterfs has no option '\(unknown.prefix(40))'. Its options are servers, volume")
            }
            servers = options["servers", default: ""].split(byte: ",").map { String($0).trimmed }
            guard !servers.isEmpty, servers.allSatisfy({ ObjectName.isValid($0, minimumLength: 1) }) else {
                throw refusal(
                    "the option servers must list host names or IPv4 addresses, such as servers=192.0.2.1,192.0.2.2")
            }
            let parts = (options["volume"] ?? name).split(byte: "/").map(String.init)
            guard let first = parts.first, parts.allSatisfy({ ObjectName.isValid($0, minimumLength: 1) }) else {
                throw refusal(
                    "the option volume must be the name of a GlusterFS volume, optionally with a directory: volume=files/shop"
                )
            }
            (volume, folder) = (first, parts.count > 1 ? "/" + parts.dropFirst().joined(separator: "/") : nil)
        }

        var arguments: [String] {
            servers.map { "--volfile-server=\($0)" } + ["--volfile-id=\(volume)"]
                + (folder.map { ["--subdir-mount=\($0)"] } ?? [])
        }
    }

    static let name = "glusterfs"
    /// The client tries each server for some seconds.
    private static let mountLimit: Duration = .seconds(120)

    let host: VolumeHost
    let loop: EventLoop

    func create(_ volume: inout Volume) throws { _ = try Source(volume.options, name: volume.name) }
    func change(_ volume: Volume, to options: [String: String]) -> Bool { false }
    func folder(of volume: Volume) -> String? { nil }

    /// The files stay on the servers.
    func remove(_ volume: Volume) async throws {
        try await unmount(volume, for: "", isLast: true)
        try Files.unlink(path(of: volume) + ".log")
    }

    func mount(_ volume: Volume, for run: VolumeRun?) async throws -> String {
        let path = path(of: volume)
        if try await isMounted(path) { return path }
        try await unmount(volume, for: "", isLast: true)
        try Files.createDirectories(Files.parent(of: path), mode: 0o700)
        try Files.createDirectories(path)
        try Files.unlink(path + ".log")
        let source = try Source(volume.options, name: volume.name)
        var command = try Program.glusterfs.command(
            source.arguments + ["--log-level=ERROR", "--log-file=\(path).log", path])
        // The client goes to the background, and outlives the daemon as the containers do.
        command.cgroups = try Cgroups.system.makeAccountingGroups("\(host.cgroup)/\(Self.name)")
        _ = try await ChildProcess.run(command, timeout: Self.mountLimit, loop: loop)
        if try await isMounted(path) { return path }
        try await unmount(volume, for: "", isLast: true)
        let line = ((try? Files.readText(path + ".log")) ?? "").lines.last { $0.cut(bytes: "] E [").after != nil }
        let reason = line?.cut(bytes: ": ").after ?? "no server responds"
        throw EngineError(
            .runtime,
            "cannot mount the GlusterFS volume \(source.volume) of \(source.servers.joined(separator: ", ")): \(reason.prefix(200))"
        )
    }

    func unmount(_ volume: Volume, for containerID: String, isLast: Bool) async throws {
        guard isLast else { return }
        let path = path(of: volume)
        try await runOnThread(named: "volume") {
            if try Mounts.below(Files.parent(of: path)).contains(path) { try Mounts.detach(path) }
            rmdir(path)
        }
    }

    /// Whether a client answers at this path. One system call decides it: a client that fails is mounted for a moment,
    /// and a second call could already see the empty folder below it.
    private func isMounted(_ path: String) async throws -> Bool {
        try await runOnThread(named: "volume") { FileSystem(path: path).kind == .fuse }
    }

    private func path(of volume: Volume) -> String {
        "\(host.runDirectory)/\(Self.name)/\(Digest.hex(Digest.sha256(Array(volume.name.utf8)).prefix(8)))"
    }
}
