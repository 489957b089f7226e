import ContainerTestSupport
import Platform
import Testing

@testable import Engine

@Suite(.enabled(if: canRunContainers && Program("strace").path != nil), .timeLimit(.minutes(15)))
struct AttachTests {
    /// conmon on a busy host: it pauses before it accepts a client, and before it looks for the end of the container.
    private static let slowConmon = """
        #!/bin/sh
        calls=accept,accept4,wait4
        exec strace -DDD -f -b execve -o /dev/null -e trace=$calls -e inject=$calls:delay_enter=200ms conmon "$@"
        """

    @Test func everyClientGetsTheOutputOfAShortProgramFromASlowMonitor() async throws {
        let folder = try TestFolder()
        let conmon = try await folder.install(Self.slowConmon, as: "slow-conmon")
        let node = try await TestNode.open(folder, conmon: conmon)
        await #expect(throws: Never.self) {
            let specification = node.specification("printf hello")
            _ = try await node.engine.create(specification)
            var clients: [@Sendable (any ByteStream) async -> Void] = []
            for _ in 1...4 { clients.append(try await node.engine.subscribeToOutput(of: specification.id)) }
            try await node.engine.start(specification.id)
            for copyOutput in clients {
                let (writer, reader) = try SocketStream.pair(loop: node.loop)
                await copyOutput(writer)
                writer.close()
                let output = String(decoding: try await reader.read(upTo: 100), as: UTF8.self)
                #expect(output == "hello")
            }
        }
        await node.close()
    }
}
