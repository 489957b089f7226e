import HTTP
public import Model
import Platform

/// The attempts of readiness checks and leader checks. Those by HTTP and TCP need no program in the image.
extension ContainerEngine {
    /// Bytes of a failing command's output that are reported.
    private static let probeOutputLimit = 200

    /// Makes one attempt of a check in a container.
    ///
    /// - Returns: why it has failed; nil if it has passed.
    public func attempt(_ check: TaskCheck, in id: String) async -> String? {
        let limit = Duration.nanoseconds(check.timeout)
        let late = EngineError(.runtime, "no response within the time limit")
        do {
            switch check.probe {
            case .command(let arguments):
                let result = try await run(arguments, in: id, timeout: limit, outputLimit: Self.probeOutputLimit)
                guard result.exitCode != 0 else { return nil }
                if result.isTimedOut { return late.message }
                let line = String(decoding: result.output, as: UTF8.self).trimmed.lines.first.map(String.init)
                return "exit status \(result.exitCode)" + (line.map { ": \(Terminal.harmless($0))" } ?? "")
            case .tcp(let port):
                let (dialer, loop) = (try ContainerDialer(record(id)), loop)
                return try await withTimeLimit(limit, on: time, orThrow: late) { () -> String? in
                    try await dialer.connect(preferringLoopback: port, loop: loop).close()
                    return nil
                }
            case .http(let port, let path):
                let (dialer, loop) = (try ContainerDialer(record(id)), loop)
                var limits = HTTPClientLimits()
                limits.responseTimeout = limit
                let client = HTTPClient(host: "localhost:\(port)", loop: loop, limits: limits) {
                    try await dialer.connect(preferringLoopback: port, loop: loop)
                }
                defer { client.close() }
                return try await withTimeLimit(limit, on: time, orThrow: late) { () -> String? in
                    let response = try await client.send(HTTPRequest(.get, path, headers: ["Connection": "close"]))
                    // Servers log an error if a client leaves in the middle of a response.
                    _ = try? await response.body.collect(upTo: 64 << 10)
                    let code = response.status.code
                    return (200..<300).contains(code) ? nil : "\(path) returns status \(code)"
                }
            }
        } catch { return (error as? EngineError)?.message ?? String(describing: error) }
    }
}
