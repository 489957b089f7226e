import CLinux
import Glibc
import HTTP
import Platform

extension ContainerEngine {
    private enum PageLimits {
        static let bytes = 1 << 20
        /// For the whole exchange.
        static let time: Duration = .seconds(3)
    }

    /// Reads a page that a container serves on its loopback interface.
    ///
    /// - Parameter path: with its query.
    /// - Throws: `EngineError` for a container without a network of its own, `HTTPError` for what is wrong with the answer.
    public func page(of id: String, port: UInt16, path: String) async throws -> [UInt8] {
        guard let namespace = try record(id).specification.network.namespacePath else {
            throw EngineError(.unsupported, "the container has no network of its own")
        }
        let loop = loop
        var limits = HTTPClientLimits()
        limits.responseTimeout = PageLimits.time
        let client = HTTPClient(host: "localhost:\(port)", loop: loop, limits: limits) {
            let socket = try await NetworkNamespace.open(namespace).perform {
                try ContainerDialer.connect(SOCK_STREAM, to: .ipv4(.loopback, port)).release()
            }
            return try SocketStream(adopting: Descriptor(owning: socket), loop: loop)
        }
        defer { client.close() }
        // A server that sends a byte now and then is cut off, too.
        let late = HTTPError(.gatewayTimeout, "the page \(path) takes too long")
        return try await withTimeLimit(PageLimits.time, on: time, orThrow: late) {
            let response = try await client.send(
                HTTPRequest(.get, path, headers: ["Accept": "text/plain;version=0.0.4", "Connection": "close"]))
            guard response.status.code == 200 else {
                throw HTTPError(.badGateway, "the page \(path) responds with status \(response.status)")
            }
            return try await response.body.collect(upTo: PageLimits.bytes)
        }
    }
}
