import Platform
import TestSupport
import Testing

@testable import GRPC

/// Calls go from our client through a proxy on Python's gRPC to our server, so both roles meet another implementation.
@Suite(
    .enabled(if: Files.exists("/usr/lib/python3/dist-packages/grpc"), "needs python3-grpcio"), .timeLimit(.minutes(15)))
struct RealPeerTests {
    private static let proxy: String = """
        import concurrent.futures, grpc, sys
        options = [("grpc.max_receive_message_length", -1), ("grpc.enable_http_proxy", 0)]
        upstream = grpc.insecure_channel("unix:" + sys.argv[2], options)
        class Proxy(grpc.GenericRpcHandler):
            def service(self, call):
                def forward(messages, context):
                    try: yield from upstream.stream_stream(call.method)(messages)
                    except grpc.RpcError as error: context.abort(error.code(), error.details())
                return grpc.stream_stream_rpc_method_handler(forward)
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), [Proxy()], options=options)
        server.add_insecure_port("unix:" + sys.argv[1])
        server.start()
        print("ready", flush=True)
        sys.stdin.read()
        """

    @Test func largeMessagesConcurrentCallsAndErrorsPassThroughAProxy() async throws {
        let directory = try TemporaryDirectory("grpc")
        let loop = try EventLoop(name: "grpc-peer")
        defer { loop.stop() }
        let (front, back) = (directory.file("proxy"), directory.file("server"))
        var server = GRPCServer()
        server.answer("/a.B/Echo") { message, _ in message }
        server.answer("/a.B/Fail") { _, _ in throw GRPCStatus(.notFound, "100 % fehlt: ä") }
        let listener = try SocketListener(on: .unix(back), loop: loop) { [server] stream in
            // Ends when the proxy exits.
            Task { await server.serve(HTTP2Connection(stream, as: .server)) }
        }
        defer { listener.close() }
        let (child, pipe) = try ChildProcess.spawnConnected(
            .init("/usr/bin/python3", ["-c", Self.proxy, front, back]), loop: loop)
        defer { try? child.signal(9) }
        try #require(try await !pipe.read(upTo: 16).isEmpty)

        let connection = HTTP2Connection(try await SocketStream.connect(to: .unix(front), loop: loop), as: .client)
        async let _: Void = connection.run()
        let client = GRPCClient(connection)
        try await withThrowingDiscardingTaskGroup { group in
            for size in [0, 65_530, 9 << 20] + Array(1...200) {
                group.addTask {
                    let message = [UInt8](repeating: UInt8(size % 251), count: size)
                    let isEchoed = try await client.call("/a.B/Echo", message) == message
                    #expect(isEchoed, "\(size) bytes")
                }
            }
        }
        await #expect(throws: GRPCStatus(.notFound, "100 % fehlt: ä")) { try await client.call("/a.B/Fail", []) }
        await #expect(throws: GRPCStatus(.unimplemented, "/a.B/Other is not supported")) {
            try await client.call("/a.B/Other", [])
        }
        pipe.close()
    }
}
