import ContainerTestSupport
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct APISocketsTests {
    @Test(arguments: ["crun", "runc"], ["rw", "ro"])
    func aRunningContainerGetsTheSocketOfTheNextDaemon(runtime: String, mode: String) async throws {
        let node = try await TestNode.open(try TestFolder(), runtime: runtime)
        let folder = node.folder.path
        let listen = { (path: String) in try SocketListener(on: .unix(folder + path), loop: node.loop) { $0.close() } }
        symlink("run", folder + "/link")
        var listeners = try ["/run/api.sock", "/api.sock"].map(listen)
        var specification = node.specification("sleep 1000")
        specification.mounts = [
            try MountText.parse("\(folder)/link/api.sock:/run/docker.sock:\(mode)"),
            try MountText.parse("\(folder)/api.sock:/other.sock"),
        ]
        let id = try await node.run(specification)
        let process = "/proc/\(try #require(try await node.engine.record(id).process).pid)"
        func answers(_ path: String) async -> Bool {
            let address = SocketAddress.unix(process + "/root" + path)
            return (try? await SocketStream.connect(to: address, loop: node.loop, timeout: .seconds(600))) != nil
        }
        for _ in 0..<2 {
            for listener in listeners { listener.close() }
            listeners = try ["/run/api.sock", "/api.sock"].map(listen)
            // A child that another test is just starting may still hold the old sockets, until it executes its program.
            for path in ["/run/docker.sock", "/other.sock"] { try await eventually { await !answers(path) } }
            for _ in 0..<2 { await node.engine.remountAPISockets() }
            #expect(await answers("/run/docker.sock"))
            #expect(await !answers("/other.sock"), "the socket of another program is left alone")
            let mounts = try Files.readText(process + "/mounts", limit: 1 << 20).split(byte: "\n")
                .map { $0.split(byte: " ") }.filter { $0[1] == "/run/docker.sock" }
            #expect(mounts.map { String($0[3].prefix(2)) } == [mode])
        }
        for listener in listeners { listener.close() }
        await node.close()
    }

    /// After a reboot, restart policies start containers before the daemon listens.
    @Test func aMissingSocketDoesNotBecomeADirectory() async throws {
        let node = try await TestNode.open(try TestFolder())
        let path = node.folder.path + "/run/api.sock"
        let listener = try SocketListener(on: .unix(path), loop: node.loop) { $0.close() }
        var specification = node.specification("true")
        specification.mounts = [try MountText.parse("\(path):/docker.sock")]
        let id = try await node.engine.create(specification).id
        listener.close()
        await #expect(throws: EngineError.self) { try await node.engine.start(id) }
        #expect(!Files.exists(path))
        await node.close()
    }
}
