import Curl
import Platform

/// A check by a TCP connection, with TLS or without: it is passing where one comes about.
enum TCPProbe {
    static func run(_ check: CheckDefinition, _ client: ProbeClient, timeout: Duration) async throws -> CheckResult {
        let scheme = check.usesTLS ? "https" : "http"
        guard let place = HostAndPort(check.tcp), let address = WebAddress("\(scheme)://\(place.text)/") else {
            return CheckResult(status: .critical, output: "'\(check.tcp)' is not HOST:PORT")
        }
        var request = TransferRequest(address: address)
        request.onlyConnects = true
        do {
            _ = try await client.send(request, for: check, timeout: timeout)
        } catch let error as TransferError {
            return CheckResult(status: .critical, output: "dial tcp \(check.tcp): \(error)")
        }
        return CheckResult(
            status: .passing, output: "\(check.usesTLS ? "TCP+TLS" : "TCP") connect \(check.tcp): Success")
    }
}
