import Curl
import Platform

/// A check by gRPC's health protocol: it is passing where the service is SERVING.
///
/// Source: grpc/doc/health-checking.md and PROTOCOL-HTTP2.md.
enum GRPCProbe {
    static func run(_ check: CheckDefinition, _ client: ProbeClient, timeout: Duration) async throws -> CheckResult {
        let (place, service) = check.grpc.cut(byte: "/")
        let scheme = check.usesTLS ? "https" : "http"
        guard let place = HostAndPort(String(place)),
            let address = WebAddress("\(scheme)://\(place.text)/grpc.health.v1.Health/Check")
        else { return CheckResult(status: .critical, output: "'\(check.grpc)' is not HOST:PORT/SERVICE") }
        var request = TransferRequest(method: .post, address: address, body: .bytes(question(of: service ?? "")))
        request.headers = [
            ("Content-Type", "application/grpc"), ("TE", "trailers"), ("User-Agent", "Consul Health Check"),
        ]
        request.usesHTTP2 = true
        request.limit = 4_096
        let response = try await client.send(request, for: check, timeout: timeout)
        if let problem = problem(of: response) { return CheckResult(status: .critical, output: problem) }
        return CheckResult(status: .passing, output: "gRPC check \(check.grpc): success")
    }

    /// `HealthCheckRequest { string service = 1; }` as a message that is not compressed.
    static func question(of service: some StringProtocol) -> [UInt8] {
        let name = Array(service.utf8.prefix(1_000))
        var message: [UInt8] = []
        if !name.isEmpty {
            message = [0x0A]
            var length = name.count
            while length > 0x7F {
                message.append(UInt8(length & 0x7F) | 0x80)
                length >>= 7
            }
            message.append(UInt8(length))
            message += name
        }
        return [0, 0, 0, UInt8(message.count >> 8), UInt8(message.count & 0xFF)] + message
    }

    private static func problem(of response: TransferResponse) -> String? {
        guard response.status == 200 else { return "rpc error: unexpected HTTP status \(response.status)" }
        let status = response["grpc-status"] ?? "0"
        guard status == "0" else {
            return "rpc error: code = \(status) desc = \(response["grpc-message"] ?? "")"
        }
        return isServing(response.body) ? nil : "gRPC application didn't report service healthy"
    }

    /// Whether a message is `HealthCheckResponse { ServingStatus status = 1; }` with SERVING (1).
    static func isServing(_ bytes: [UInt8]) -> Bool {
        // The frame's first byte tells compression, four have the length.
        guard bytes.count >= 5, bytes[0] == 0 else { return false }
        return bytes[5...].starts(with: [0x08, 0x01])
    }
}
