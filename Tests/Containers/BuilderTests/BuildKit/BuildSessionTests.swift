import DockerAPI
import GRPC
import Images
import Platform
import TestSupport
import Testing

@testable import Builder

/// What a daemon asks a client for.
@Suite(.timeLimit(.minutes(15))) struct BuildSessionTests {
    private func with(
        _ services: GRPCServer, _ methods: [String], _ body: (BuildSession, EventLoop) async throws -> Void
    )
        async throws
    {
        let loop = try EventLoop(name: "session-test")
        defer { loop.stop() }
        let (here, there) = try SocketStream.pair(loop: loop)
        let connection = HTTP2Connection(here, as: .client)
        let serving = Task { await services.serve(HTTP2Connection(there, as: .server)) }
        let running = Task { await connection.run() }
        let headers = ["X-Docker-Expose-Session-Uuid": ["s"], "X-Docker-Expose-Session-Grpc-Method": methods]
        do { try await body(try BuildSession({ headers[$0] ?? [] }, GRPCClient(connection)), loop) } catch {
            Issue.record(error)
        }
        connection.end()
        await running.value
        await serving.value
    }

    @Test func aProgramSpeaksWithTheAgentOfTheClient() async throws {
        let service = "/moby.sshforward.v1.SSH"
        var services = GRPCServer()
        services.answer("\(service)/CheckAgent") { message, _ in
            guard message == [0x0A, 1, 0x61] else { throw GRPCStatus(.notFound, "unset ssh forward key") }
            return []
        }
        services.on("\(service)/ForwardAgent") { call in
            #expect(call.metadata["buildkit.ssh.id"] == "a")
            while let message = try await call.receive() {
                try await call.send(BytesMessage.encode(try BytesMessage(message).data.reversed()))
            }
        }
        try await with(services, ["\(service)/CheckAgent", "\(service)/ForwardAgent"]) { session, loop async throws in
            #expect(try await session.has("a"))
            #expect(try await !session.has("b"))
            let (program, agent) = try SocketStream.pair(loop: loop)
            let serving = Task { await session.serve(agent, by: "a") }
            try await program.write([1, 2, 3])
            #expect(try await program.read(upTo: 10) == [3, 2, 1])
            program.close()
            await serving.value
        }
    }

    @Test("logins are asked for by the names that clients know; a secret without a user is a token")
    func logins() async throws {
        let method = "/moby.filesync.v1.Auth/Credentials"
        var services = GRPCServer()
        services.answer(method) { message, _ in
            var reader = ProtobufReader(message)
            let host = try reader.next()?.text()
            return ProtobufWriter.message { login in
                login.text(1, host == "registry-1.docker.io" ? "u" : "")
                login.text(2, host == "none.example" ? "" : "p")
            }
        }
        try await with(services, [method]) { session, _ async throws in
            let hub = await session.credentials(for: try ImageReference("busybox"))
            #expect(hub?.username == "u" && hub?.password == "p")
            let other = await session.credentials(for: try ImageReference("reg.example/a"))
            #expect(other?.identityToken == "p" && other?.username == "")
            #expect(await session.credentials(for: try ImageReference("none.example/a")) == nil)
        }
    }
}
