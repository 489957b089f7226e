import APIClient
import HTTP
import Model
import Platform

/// Changes the settings of the proxy.
enum ProxyUpdate: Command {
    private static let fileBytes = 64 << 10

    static let syntax = Syntax(
        path: ["proxy", "update"], summary: "Change the settings of the reverse proxy and its certificates",
        options: [
            .flag("accept-terms", "Accept the terms of the certificate authority, so that certificates are ordered"),
            .value("email", "ADDRESS", "Contact for the certificate authority"),
            .value("http-port", "PORT", "Port for HTTP (default 80)"),
            .value("https-port", "PORT", "Port for HTTPS (default 443)"),
            .repeated(
                "constraint", "EXPR",
                "Run the proxy only on matching nodes, such as node.labels.edge==true (default: on all)"
            ),
            .value("traefik-labels", "on|off", "Serve the routes of Traefik's labels too (default off)"),
            .repeated("trusted-range", "CIDR", "Addresses of load balancers whose X-Forwarded-* headers are trusted"),
            .repeated("proxy-protocol-range", "CIDR", "Addresses of load balancers that use the PROXY protocol"),
            .value("dashboard-host", "HOST", "Serve the dashboard, the logins and the API under this name"),
            .repeated("dashboard-range", "CIDR", "Addresses that may visit the dashboard"),
            .value("floating-address", "IP", "Floating IP address, which is kept on one healthy node with a proxy"),
            .value(
                "floating-command", "PATH",
                "Program on the proxy nodes that moves the floating IP at the hosting provider. It gets the address as an argument"
            ),
            .value("acme-directory", "URL", "ACME directory URL of the certificate authority (default: Let's Encrypt)"),
            .value("acme-ca", "FILE", "Root certificate of that directory, if the managers do not trust it already"),
            .value("eab-id", "ID", "Key ID for external account binding"),
            .value("eab-key", "FILE", "File with its HMAC key, - for standard input"),
            .value("challenge", "http|dns", "ACME challenge type (default http). Wildcards always use dns"),
            .value("dns-server", "HOST[:PORT]", "Name server that accepts updates by RFC 2136"),
            .value("dns-key", "FILE", "File with its key, as tsig-keygen writes it or as ALGORITHM:NAME:SECRET"),
            .value(
                "dns-command", "PATH", "Program on all managers that is run with present or cleanup, NAME and VALUE"),
            .value(
                "dns-delay", "DURATION", "DNS propagation time for a new record (default 30s)"),
        ],
        notes: [
            "Omitted settings are unchanged. A repeated option replaces its whole list, and the value '' "
                + "restores the default of a string or a list."
        ],
        examples: [
            .init(
                "clusterctl proxy update --accept-terms --email ops@example.com", "Get certificates from Let's Encrypt"),
            .init("clusterctl proxy update --constraint node.labels.edge==true", "Run the proxy on some nodes only"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let changes = try settings(from: arguments)
        guard changes != ProxySettings() else { throw arguments.usage("name at least one setting to change") }
        try await session.engine.call(.post, ["cluster", "proxy", "update"], json: changes)
        session.console.line("proxy updated")
    }

    static func settings(from arguments: Arguments) throws -> ProxySettings {
        let list = { (name: String) in arguments.given(name)?.filter { !$0.isEmpty } }
        let file = { (name: String) throws -> String? in
            try arguments.value(name).map { path in
                path.isEmpty ? "" : try Upload.text(of: path, upTo: fileBytes).trimmed
            }
        }
        var settings = ProxySettings()
        settings.acceptsTerms = arguments.flag("accept-terms") ? true : nil
        settings.httpPort = try arguments.integer("http-port", in: 1...65_535).map(UInt16.init)
        settings.httpsPort = try arguments.integer("https-port", in: 1...65_535).map(UInt16.init)
        settings.readsTraefikLabels = try arguments.choice("traefik-labels", of: ["on", "off"]).map { $0 == "on" }
        settings.constraints = list("constraint")
        (settings.trustedRanges, settings.proxyProtocolRanges) = (list("trusted-range"), list("proxy-protocol-range"))
        (settings.dashboardHost, settings.dashboardRanges) = (
            arguments.value("dashboard-host"), list("dashboard-range")
        )
        (settings.email, settings.directory) = (arguments.value("email"), arguments.value("acme-directory"))
        settings.floatingAddress = arguments.value("floating-address")
        settings.floatingCommand = arguments.value("floating-command")
        settings.directoryRoots = try file("acme-ca")
        (settings.bindingID, settings.bindingKey) = (arguments.value("eab-id"), try file("eab-key"))
        settings.challenge = try arguments.choice("challenge", of: ["http", "dns"]).flatMap(
            ProxySettings.Challenge.init)
        settings.dnsServer = arguments.value("dns-server").map(withPort)
        (settings.dnsKey, settings.dnsCommand) = (try file("dns-key").map(key), arguments.value("dns-command"))
        settings.dnsDelay = try arguments.nanoseconds("dns-delay").map { Int($0 / 1_000_000_000) }
        return settings
    }

    private static func withPort(_ server: String) -> String {
        IPv6Address(server) != nil
            ? "[\(server)]:53" : server.isEmpty || server.contains(byte: ":") ? server : "\(server):53"
    }

    /// Turns `key "NAME" { algorithm ALGORITHM; secret "SECRET"; };` into `ALGORITHM:NAME:SECRET`. The managers check other text.
    static func key(_ text: String) -> String {
        let words = String(text.map { "\"{};".contains($0) ? " " : $0 }).words
        let values = ["algorithm", "key", "secret"].compactMap { name in
            words.firstIndex(of: name[...]).flatMap { words.dropFirst($0 + 1).first }
        }
        return values.count == 3 ? values.joined(separator: ":") : text
    }
}
