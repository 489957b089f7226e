import HTTP
import Platform

/// Requirements of a check, in Consul's words.
enum CheckRules {
    enum Limits {
        /// Of an address, a body, or all parts of a command.
        static let longBytes = 16 << 10
        static let headerFields = 64
        static let leastInterval = Duration.seconds(1)
        static let leastDeregisterAfter = Duration.seconds(60)
        /// Of output, unless a check says otherwise.
        static let outputBytes = CatalogLimits.outputBytes
    }

    static let badStatus = HTTPError(.badRequest, "Status for checks must 'passing', 'warning', 'critical'")

    static func unsupported(_ kind: String) -> HTTPError {
        HTTPError(
            .badRequest, "Invalid check: \(kind) checks are not supported. Use an HTTP, TCP, gRPC or TTL check instead")
    }

    /// The check as it is kept.
    ///
    /// - Parameter allowsCommands: whether a check may run commands, in containers or on the machine.
    /// - Throws: `HTTPError` 400 that says what is wrong or not allowed.
    static func checked(_ check: CheckDefinition, allowsCommands: Bool) throws(HTTPError) -> CheckDefinition {
        if let problem = problem(of: check) { throw HTTPError(.badRequest, "Invalid check: \(problem)") }
        if check.kind == .script || check.kind == .docker, !allowsCommands {
            throw HTTPError(
                .badRequest,
                "Invalid check: Scripts are disabled on this agent; to allow checks that run commands, set "
                    + "'enable-script-checks = on' in clusterd.conf")
        }
        var check = check
        if check.interval > .zero { check.interval = max(check.interval, Limits.leastInterval) }
        if check.deregisterAfter > .zero, check.deregisterAfter < Limits.leastDeregisterAfter {
            Logger("services").warning(
                "DeregisterCriticalServiceAfter is raised to 1 minute, the minimum",
                ["check": check.id, "asked": ConsulDuration(check.deregisterAfter).text])
            check.deregisterAfter = Limits.leastDeregisterAfter
        }
        // The catalog would refuse it later, when nobody hears of it.
        let record = CatalogCheck(
            node: "here", id: check.id, name: check.name, status: .critical, notes: check.notes,
            serviceID: check.serviceID)
        _ = try CatalogLimits.checked(.put(.check(record)))
        return check
    }

    private static func problem(of check: CheckDefinition) -> String? {
        let needsInterval = [.http, .tcp, .udp, .grpc, .docker, .script].contains(check.kind)
        if check.interval > .zero, check.ttl > .zero { return "Interval and TTL cannot both be specified" }
        if needsInterval, check.interval == .zero {
            return "Interval must be > 0 for Script, HTTP, TCP, UDP or gRPC checks"
        }
        if check.kind == .alias, check.interval > .zero { return "Interval cannot be set for Alias checks" }
        if check.kind == nil { return "TTL must be > 0 for TTL checks" }
        if check.outputLimit < 0 { return "MaxOutputMaxSize must be positive" }
        let thresholds = [check.successBeforePassing, check.failuresBeforeWarning, check.failuresBeforeCritical]
        if thresholds.contains(where: { $0 < 0 }) { return "thresholds must not be negative" }
        if check.failuresBeforeWarning > check.failuresBeforeCritical {
            return "FailuresBeforeWarning can't be higher than FailuresBeforeCritical"
        }
        return addressProblem(of: check) ?? sizeProblem(of: check)
    }

    private static func addressProblem(of check: CheckDefinition) -> String? {
        switch check.kind {
        case .http:
            guard HTTPProbe.address(of: check) != nil else { return "'\(check.http.prefix(200))' is not an HTTP URL" }
            guard HTTPProbe.method(of: check) != nil else {
                return "'\(check.method.prefix(50))' is not an HTTP method"
            }
        case .tcp, .udp, .grpc:
            let target = check.kind == .tcp ? check.tcp : check.kind == .udp ? check.udp : check.grpc
            let place = target.cut(byte: "/").before
            guard HostAndPort(String(place)) != nil else {
                return "'\(target.prefix(200))' must be HOST:PORT, such as 127.0.0.1:8080"
            }
        default: break
        }
        return nil
    }

    private static func sizeProblem(of check: CheckDefinition) -> String? {
        let size =
            [check.http, check.tcp, check.udp, check.grpc, check.body, check.container]
            .reduce(0) { $0 + $1.utf8.count }
            + check.command.reduce(0) { $0 + $1.utf8.count }
            + check.header.reduce(0) { $0 + $1.key.utf8.count + $1.value.reduce(0) { $0 + $1.utf8.count } }
        if size > Limits.longBytes || check.header.count > Limits.headerFields {
            return "the definition is longer than \(Limits.longBytes) bytes"
        }
        return nil
    }
}

/// `HOST:PORT`; the host of an IPv6 address is in brackets.
struct HostAndPort: Sendable, Equatable {
    /// Without brackets.
    var host: String
    var port: Int

    init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    init?(_ text: String) {
        guard text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "/") }),
            let colon = text.lastIndex(byte: ":"), let port = UInt16(text[text.utf8.index(after: colon)...])
        else { return nil }
        var host = text[..<colon]
        if host.hasPrefix(bytes: "["), host.utf8.last == UInt8(ascii: "]") {
            host = host.dropFirst().dropLast()
        } else if host.contains(byte: ":") {
            return nil
        }
        // Go dials this machine for a port alone.
        self.host = host.isEmpty ? "localhost" : String(host)
        self.port = Int(port)
    }

    /// As it stands in a URL.
    var text: String { host.contains(byte: ":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
