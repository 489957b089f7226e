import Channels
import HTTP
import Platform
import Testing

@Suite(.timeLimit(.minutes(15))) struct BrokenTLSTests {
    /// The connection to a TLS server that takes a request and is killed.
    private struct TruncatedStream: ByteStream {
        nonisolated(nonsending) func read(upTo limit: Int) async throws -> [UInt8] { throw TLSError.truncated }
        nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws {}
        nonisolated(nonsending) func shutdownWrite() async throws {}
        func close() {}
    }

    /// Callers decide by this error whether a change may have been made.
    @Test func aConnectionThatEndsWithoutCloseNotifyIsLostAfterSending() async throws {
        let loop = try EventLoop(name: "test-broken-tls")
        defer { loop.stop() }
        let client = HTTPClient(host: "killed", loop: loop) { TruncatedStream() }
        let error = await #expect(throws: HTTPError.self) {
            try await HTTPProxy.forward(HTTPRequest(.post, "/services"), to: client)
        }
        #expect(error?.status == .badGateway && error?.isUnsent == false)
    }
}
