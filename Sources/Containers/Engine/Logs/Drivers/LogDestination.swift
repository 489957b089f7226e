import Channels
import DockerAPI
import Glibc
import Platform

/// Where a log driver sends lines to, and in which form.
struct LogDestination: Sendable, Equatable {
    enum Transport: Sendable, Equatable {
        case datagrams
        case stream
    }

    enum Form: Sendable, Equatable {
        case syslog(SyslogFormat)
        case gelf
        case fluentd(FluentdFormat)
        case journal
    }

    /// The path of a unix socket, or host and port.
    enum Address: Sendable, Equatable {
        case socket(String)
        case host(String, UInt16)
    }

    var transport: Transport
    var address: Address
    var form: Form
    /// Nil without TLS.
    var security: TLSClientOptions?

    /// Nil if the driver sends nothing.
    init?(_ settings: LogSettings) throws(EngineError) {
        let options = settings.options
        switch settings.driver {
        case .file, .local, .none: return nil
        case .journald: (transport, address, form) = (.datagrams, .socket(JournalFormat.socket), .journal)
        case .syslog:
            let text = options["syslog-address"] ?? "unixgram:///dev/log"
            (transport, address) = try Self.parse(
                text, option: "syslog-address", defaultPort: 514, secured: Scheme.syslog)
            let isLocal = if case .socket = address { true } else { false }
            var format = try SyslogFormat(options, isLocal: isLocal)
            if text.hasPrefix(Scheme.syslog + "://") {
                security = try Self.security(options)
                format.isCounted = [.rfc5424, .rfc5424micro].contains(format.kind)
            }
            form = .syslog(format)
        case .gelf:
            guard let text = options["gelf-address"] else {
                throw EngineError(.invalid, "gelf-address is a required parameter")
            }
            (transport, address) = try Self.parse(text, option: "gelf-address", defaultPort: 12_201)
            let compression = options["gelf-compression-type"] ?? "none"
            guard compression == "none" else {
                throw EngineError(
                    .unsupported, "gelf-compression-type '\(compression.prefix(40))' is not supported, use 'none'")
            }
            form = .gelf
        case .fluentd:
            var text = options["fluentd-address"] ?? "127.0.0.1:24224"
            if !text.contains("://") { text = "tcp://" + text }
            (transport, address) = try Self.parse(
                text, option: "fluentd-address", defaultPort: 24_224, secured: Scheme.fluentd)
            if text.hasPrefix(Scheme.fluentd + "://") { security = TLSClientOptions() }
            form = .fluentd(FluentdFormat(hasNanoseconds: options["fluentd-sub-second-precision"] == "true"))
        }
    }

    /// TLS, as Docker's drivers call it.
    private enum Scheme {
        static let syslog = "tcp+tls"
        static let fluentd = "tls"
    }

    private static func security(_ options: [String: String]) throws(EngineError) -> TLSClientOptions {
        let (certificate, key) = (options["syslog-tls-cert"], options["syslog-tls-key"])
        guard (certificate == nil) == (key == nil) else {
            throw EngineError(.invalid, "syslog-tls-cert and syslog-tls-key must be given together")
        }
        // Docker's clients may leave the value out.
        let skips = options["syslog-tls-skip-verify"].map { $0.isEmpty ? "true" : $0 } ?? "false"
        guard let trustsAnybody = LocalNetwork.flag(skips) else {
            throw EngineError(.invalid, "syslog-tls-skip-verify must be true or false, not '\(skips.prefix(80))'")
        }
        return TLSClientOptions(
            authorities: options["syslog-tls-ca-cert"], certificate: certificate, key: key,
            trustsAnybody: trustsAnybody)
    }

    /// - Parameter secured: the scheme that stands for TLS; nil where the driver has none.
    private static func parse(
        _ text: String, option: String, defaultPort: UInt16, secured: String? = nil
    ) throws(EngineError) -> (Transport, Address) {
        let schemes = ["udp", "tcp"] + [secured].compactMap(\.self)
        let invalid = EngineError(
            .invalid,
            "\(option) must be \(schemes.map { "\($0)://HOST:PORT" }.joined(separator: ", ")) or unix:///PATH, "
                + "not '\(text.prefix(200))'")
        let (scheme, place) = text.cut(bytes: "://")
        guard let place, !place.isEmpty else { throw invalid }
        let rest = String(place)
        switch scheme {
        case "unix", "unixgram":
            guard rest.hasPrefix("/"), rest.utf8.count <= SocketAddress.unixPathLimit else { throw invalid }
            return (scheme == "unix" ? .stream : .datagrams, .socket(rest))
        case _ where schemes.contains(String(scheme)):
            let transport: Transport = scheme == "udp" ? .datagrams : .stream
            if rest.hasSuffix("]") || !rest.contains(byte: ":") { return (transport, .host(rest, defaultPort)) }
            guard let colon = rest.lastIndex(byte: ":"), colon != rest.startIndex,
                let port = UInt16(rest[rest.utf8.index(after: colon)...]), port > 0
            else { throw invalid }
            return (transport, .host(String(rest[..<colon]), port))
        default: throw invalid
        }
    }

    /// A line as it is sent: one or several messages; none if the receiver could not take it.
    func encode(_ line: ContainerLogLine, from source: LogSource) -> [[UInt8]] {
        switch form {
        case .syslog(let format): return [format.encode(line, from: source)]
        case .fluentd(let format): return [format.encode(line, from: source)]
        case .journal: return [JournalFormat.encode(line, from: source)]
        case .gelf:
            // GELF forbids an empty message.
            if line.bytes.isEmpty { return [] }
            let message = GELFFormat.encode(line, from: source)
            if transport == .stream { return [message + [0]] }
            return GELFFormat.datagrams(message, id: (0..<8).map { _ in UInt8.random(in: .min ... .max) })
        }
    }
}
