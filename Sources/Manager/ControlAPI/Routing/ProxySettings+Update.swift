import Channels
import Model
import Planning
import Platform
import Proxy
import RouteLabels
import Scheduler

extension ProxySettings {
    private static let textBytes = 1024
    /// What stands for a key in answers.
    private static let hidden = "(set)"

    /// As the API shows them.
    var shown: ProxySettings {
        var settings = self
        (settings.httpPort, settings.httpsPort) = (listeners.httpPort, listeners.httpsPort)
        settings.directory = directoryURL
        (settings.bindingKey, settings.dnsKey) = (bindingKey.map { _ in Self.hidden }, dnsKey.map { _ in Self.hidden })
        return settings
    }

    /// The settings with the members that `changes` has. An empty text or list restores the default.
    ///
    /// - Throws: `Refusal` that names the setting.
    func updated(by changes: ProxySettings) throws -> ProxySettings {
        var next = self
        for path in [
            \ProxySettings.directory, \.email, \.directoryRoots, \.bindingID, \.bindingKey, \.dnsServer, \.dnsKey,
            \.dnsCommand, \.dashboardHost, \.floatingAddress, \.floatingCommand,
        ] {
            if let text = changes[keyPath: path], text != Self.hidden {
                next[keyPath: path] = text.isEmpty ? nil : text
            }
        }
        for path in [\ProxySettings.constraints, \.trustedRanges, \.proxyProtocolRanges, \.dashboardRanges] {
            if let list = changes[keyPath: path] { next[keyPath: path] = list.isEmpty ? nil : list }
        }
        (next.httpPort, next.httpsPort) = (changes.httpPort ?? httpPort, changes.httpsPort ?? httpsPort)
        (next.challenge, next.dnsDelay) = (changes.challenge ?? challenge, changes.dnsDelay ?? dnsDelay)
        next.readsTraefikLabels = changes.readsTraefikLabels ?? readsTraefikLabels
        if next.directory == Self.letsEncrypt { next.directory = nil }
        // Another authority has other terms.
        next.acceptsTerms = changes.acceptsTerms ?? (next.directory == directory ? acceptsTerms : nil)
        do {
            next.trustedRanges = try next.trustedRanges.map(RouteValue.ranges)
            next.proxyProtocolRanges = try next.proxyProtocolRanges.map(RouteValue.ranges)
            next.dashboardRanges = try next.dashboardRanges.map(RouteValue.ranges)
            _ = try ConstraintSet(next.constraints)
        } catch { throw Refusal(.invalid, "\(error)") }
        let problems = [
            next.listenerProblem, next.dashboardProblem, next.floatingProblem, next.accountProblem, next.dnsProblem,
        ]
        if let problem = problems.compactMap(\.self).first {
            throw Refusal(.invalid, problem)
        }
        return next
    }

    private var listenerProblem: String? {
        listeners.ports.contains(0) || listeners.httpPort == listeners.httpsPort
            ? "the ports for HTTP and HTTPS must be two numbers from 1 to 65535" : nil
    }

    private var dashboardProblem: String? {
        guard let dashboardHost else { return nil }
        guard RouteHost(dashboardHost)?.isPattern == false else {
            return "the dashboard's host must be a name such as cluster.example.com"
        }
        return dashboardRanges == nil
            ? "name the addresses that may visit the dashboard with --dashboard-range. 0.0.0.0/0 and ::/0 allow all"
            : nil
    }

    private var floatingProblem: String? {
        if let floatingCommand, !floatingCommand.hasPrefix(bytes: "/") || !Self.isWord(floatingCommand) {
            return "the floating command must be the absolute path of a program, without arguments"
        }
        guard let floatingAddress else { return nil }
        let isUnicast =
            IPv4Address(floatingAddress).map { (1..<224).contains($0.bytes[0]) && !$0.isLoopback }
            ?? IPv6Address(floatingAddress).map { $0.isPublic || $0.bytes[0] & 0xFE == 0xFC }
        return isUnicast == true
            ? nil : "the floating address must be one IPv4 or IPv6 address that a host can have, such as 192.0.2.10"
    }

    private var accountProblem: String? {
        if !directoryURL.hasPrefix(bytes: "https://") || !Self.isWord(directoryURL) {
            return "the ACME directory must be an HTTPS URL"
        }
        if let email, !Self.isWord(email) || email.split(byte: "@").count != 2 || email.contains(byte: ",") {
            return "'\(Terminal.harmless(String(email.prefix(60))))' is not one e-mail address"
        }
        if let directoryRoots, (try? Certificate.all(pem: Array(directoryRoots.utf8)))?.isEmpty != false {
            return
                "the roots of the ACME directory must be certificates in PEM, of at most \(Certificate.sizeLimit) bytes"
        }
        if (bindingID == nil) != (bindingKey == nil) { return "external account binding needs both an ID and a key" }
        guard let bindingID, let bindingKey else { return nil }
        return Self.isWord(bindingID) && Self.isWord(bindingKey) && Base64URL.bytes(bindingKey)?.isEmpty == false
            ? nil : "the ID for external account binding must be one word, and its key must be in Base64url"
    }

    private var dnsProblem: String? {
        if dnsServer != nil, dnsCommand != nil {
            return "a DNS server and a DNS command cannot be used together. Set one of them to ''"
        }
        if challenge == .dns, !hasDNS { return "the challenge dns needs a DNS server or a DNS command" }
        if let dnsDelay, !(0...3600).contains(dnsDelay) { return "the DNS delay must be at most one hour" }
        if let dnsCommand, !dnsCommand.hasPrefix(bytes: "/") || !Self.isWord(dnsCommand) {
            return "the DNS command must be the absolute path of a program, without arguments"
        }
        if let dnsServer, SocketAddress.parse(dnsServer)?.port == nil {
            let (host, port) = dnsServer.cut(byte: ":")
            if RouteHost(String(host))?.isPattern != false || port.flatMap({ UInt16($0) }) == nil {
                return "the DNS server must be HOST:PORT"
            }
        }
        guard let dnsKey else { return nil }
        let isPlain = dnsKey.utf8.allSatisfy { $0.isAlphanumeric || "-_.:+/=".utf8.contains($0) }
        return isPlain && Self.isWord(dnsKey) && dnsKey.split(byte: ":").count == 3
            ? nil : "the DNS key must be ALGORITHM:NAME:SECRET, or a file as tsig-keygen writes it"
    }

    private static func isWord(_ text: String) -> Bool {
        text.utf8.count <= textBytes && text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    }
}
