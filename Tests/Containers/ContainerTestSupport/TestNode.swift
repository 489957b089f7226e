package import DockerAPI
import Foundation
import Glibc
package import Images
package import Platform
package import TestSupport
import Testing

@testable package import Engine

/// Whether this machine can run real containers: tests that need it skip visibly.
package let canRunContainers: Bool = {
    guard getuid() == 0 else { return false }
    for program in ["runc", "conmon", "busybox", "tar"] {
        guard Program(program).path != nil else { return false }
    }
    suitCrun()
    return true
}()

/// crun refuses control groups of both versions if version 2 has controllers. systemd leaves it none; some virtual machines do.
private func suitCrun() {
    let list = "/sys/fs/cgroup/unified/cgroup.controllers"
    guard let controllers = try? Files.readText(list, limit: 4096), !controllers.isEmpty else { return }
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/bin/mount")
    process.arguments = ["--bind", "/dev/null", list]
    if (try? process.run()) != nil { process.waitUntilExit() }
}

/// An image made on the spot from this machine's busybox; one for all tests.
package enum TestImage {
    package static let tag = "martlet/test:1"

    /// The docker archive's path.
    package static let archive = Result<String, any Error> {
        let script = Project.root + "/deploy/demo/make-image"
        let path = FileManager.default.temporaryDirectory.path + "/agent-image-\(getpid()).tar"
        let process = Process()
        process.executableURL = URL(fileURLWithPath: script)
        process.arguments = [path, tag]
        process.standardOutput = FileHandle.nullDevice
        try process.run()
        process.waitUntilExit()
        guard process.terminationStatus == 0 else { throw EngineError(.runtime, "make-image failed") }
        atexit { unlink(FileManager.default.temporaryDirectory.path + "/agent-image-\(getpid()).tar") }
        return path
    }
}

/// A folder of a test's own, removed with all mounts in it.
package final class TestFolder: Sendable {
    package let path: String

    package init() throws {
        path = FileManager.default.temporaryDirectory.path + "/agent-\(Identifier.random().prefix(10))"
        try Files.createDirectories(path)
    }

    package init(adopting path: String) { self.path = path }

    package func remove() {
        for mount in (try? Mounts.below(path)) ?? [] { try? Mounts.detach(mount) }
        try? removeTree(path)
    }
}

/// A node's engine in a folder of its own, with the test image loaded.
package struct TestNode: Sendable {
    package let folder: TestFolder
    package let loop: EventLoop
    package let images: ImageStore
    package let engine: ContainerEngine
    package let cgroupParent: String

    package static func open(
        _ folder: TestFolder, loading: Bool = true, runtime: String? = nil, pluginDirectories: [String] = [],
        deviceDirectories: [String] = [], conmon: String = "conmon", time: any TimeSource = SystemTime()
    ) async throws -> TestNode {
        let loop = try EventLoop(name: "agent-test", time: time)
        let images = try ImageStore(directory: folder.path + "/data", time: time)
        if loading { _ = try await images.load(archive: TestImage.archive.get()) }
        // Nothing above it that another test could remove at the moment when this one makes a group there.
        let cgroupParent = "/martlet-test-\(folder.path.split(separator: "/").last ?? "none")"
        var configuration = ContainerEngine.Configuration(
            dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run", cgroupParent: cgroupParent)
        configuration.runtime = runtime
        configuration.conmon = conmon
        configuration.apiSockets = [folder.path + "/run/api.sock"]
        configuration.pluginDirectories = pluginDirectories
        configuration.deviceDirectories = deviceDirectories
        let engine = try await ContainerEngine.open(
            configuration, images: images, networking: PlainNetworking(), loop: loop)
        return TestNode(folder: folder, loop: loop, images: images, engine: engine, cgroupParent: cgroupParent)
    }

    /// Moves the node's clock, and returns when the timers that became due have fired.
    package func advance(_ clock: HandClock, by duration: Duration) async throws {
        // The loop may be in a handler that is about to set a timer.
        try await loop.sleep(for: .zero)
        clock.advance(by: duration)
        try await loop.sleep(for: .zero)
    }

    package func close() async {
        for record in await engine.list() {
            do {
                try await engine.remove(record.id, force: true)
            } catch {
                Issue.record("container \(record.name) stays: \(error)")
            }
        }
        for mountPoint in Set(engine.cgroups.controllers.values).union([engine.cgroups.unified].compactMap { $0 }) {
            rmdir(mountPoint + cgroupParent)
        }
        loop.stop()
        folder.remove()
    }

    package func specification(
        _ script: String, name: String = Identifier.random(), namespace: String? = nil
    ) -> ContainerSpecification {
        var specification = ContainerSpecification(
            id: Identifier.randomHex(bytes: 32), name: name, image: TestImage.tag,
            network: ContainerNetwork(
                namespacePath: namespace, hosts: "127.0.0.1 localhost\n",
                resolverConfiguration: "nameserver 127.0.0.11\n"))
        specification.entrypoint = ["/bin/sh", "-c", script]
        return specification
    }

    /// Makes and starts a container.
    package func run(_ specification: ContainerSpecification) async throws -> String {
        _ = try await engine.create(specification)
        try await engine.start(specification.id)
        return specification.id
    }

    /// All that a container wrote so far, as text.
    package func output(_ id: String, _ options: LogOptions = LogOptions()) async throws -> [String] {
        var cursor = engine.logReader(id).cursor(options) { true }
        var lines: [String] = []
        while let more = try await cursor.next() {
            lines += more.map { "\($0.stream.rawValue): \(String(decoding: $0.bytes, as: UTF8.self))" }
        }
        return lines
    }
}
