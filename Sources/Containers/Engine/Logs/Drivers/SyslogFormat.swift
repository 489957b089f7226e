import DockerAPI
import Platform

/// Lines as syslog takes them: as local programs write to /dev/log, or by RFC 3164 or RFC 5424.
struct SyslogFormat: Sendable, Equatable {
    enum Kind: Sendable { case local, rfc3164, rfc5424, rfc5424micro }

    private static let facilities = [
        "kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp", "ntp",
        "audit", "alert", "clock", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7",
    ]
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    var kind: Kind
    var facility: Int
    /// Whether a message begins with its length, as RFC 5425 has it for TLS.
    var isCounted = false

    init(_ options: [String: String], isLocal: Bool) throws(EngineError) {
        switch options["syslog-format"] ?? "" {
        case "": kind = isLocal ? .local : .rfc3164
        case "rfc3164": kind = .rfc3164
        case "rfc5424": kind = .rfc5424
        case "rfc5424micro": kind = .rfc5424micro
        case let other: throw EngineError(.invalid, "Invalid syslog format '\(other.prefix(80))'")
        }
        let name = options["syslog-facility"] ?? "daemon"
        let number = Int(name).flatMap { (0..<24).contains($0) ? $0 : nil } ?? Self.facilities.firstIndex(of: name)
        guard let number else { throw EngineError(.invalid, "invalid syslog facility '\(name.prefix(80))'") }
        facility = number
    }

    /// One message, with a line feed at its end.
    func encode(_ line: ContainerLogLine, from source: LogSource) -> [UInt8] {
        // Errors for what came from stderr, information for the rest.
        let priority = facility * 8 + (line.stream == .stderr ? 3 : 6)
        // A line break would end the message, and the rest of the tag could pose as another one.
        let tag = String(decoding: source.tag.utf8.map { $0 < 0x20 ? UInt8(ascii: "_") : $0 }, as: UTF8.self)
        let head =
            switch kind {
            case .local: "<\(priority)>\(Self.stamp(line.timestamp)) \(tag)[\(source.shortID)]: "
            case .rfc3164:
                "<\(priority)>\(Self.stamp(line.timestamp)) \(source.host) \(tag)[\(source.shortID)]: "
            case .rfc5424:
                "<\(priority)>1 \(Timestamp(seconds: line.timestamp.seconds)) \(source.host) \(tag) "
                    + "\(source.shortID) \(tag) - "
            case .rfc5424micro:
                "<\(priority)>1 \(Self.micro(line.timestamp)) \(source.host) \(tag) \(source.shortID) "
                    + "\(tag) - "
            }
        let message = Array(head.utf8) + line.bytes + [UInt8(ascii: "\n")]
        return isCounted ? Array("\(message.count) ".utf8) + message : message
    }

    /// `Dec  5 09:07:03`, in UTC.
    private static func stamp(_ time: Timestamp) -> String {
        let text = Array(Timestamp(seconds: time.seconds).description.utf8)
        // yyyy-mm-ddThh:mm:ssZ
        let month = Int(text[5] - 48) * 10 + Int(text[6] - 48)
        let day = (text[8] == 48 ? [32] : [text[8]]) + [text[9]]
        return "\(months[month - 1]) \(String(decoding: day + [32] + text[11..<19], as: UTF8.self))"
    }

    private static func micro(_ time: Timestamp) -> String {
        // yyyy-mm-ddThh:mm:ss.nnnnnnnnnZ
        String(time.fixedWidth.prefix(26)) + "Z"
    }
}
