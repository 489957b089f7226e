import Curl
import HTTP
import Platform

/// A check as clients register it, and as it is kept on disk: Consul's `CheckDefinition`.
struct CheckDefinition: Sendable, Hashable {
    /// The kind of a check, by Consul's names.
    enum Kind: String, Sendable {
        /// A client reports the status again and again.
        case ttl
        case http, tcp, udp, grpc
        /// A command in a container, and one on this machine.
        case docker, script
        /// The health of another service or node.
        case alias
        /// The check is critical for as long as it exists.
        case maintenance
    }

    /// Unique on the node.
    var id = ""
    var name = ""
    var notes = ""
    /// The service that it is about; empty: the node.
    var serviceID = ""
    /// How it stands before there is a result; nil: critical.
    var status: CatalogCheck.Status?

    /// How long a word counts.
    var ttl = Duration.zero
    var interval = Duration.zero
    /// Zero for that of its kind.
    var timeout = Duration.zero

    /// An http or https URL.
    var http = ""
    var method = ""
    var header: [String: [String]] = [:]
    var body = ""
    var disablesRedirects = false
    /// `HOST:PORT`.
    var tcp = ""
    var udp = ""
    /// `HOST:PORT`, or `HOST:PORT/SERVICE`.
    var grpc = ""
    /// For `tcp` and `grpc`.
    var usesTLS = false
    /// The name that the certificate must be for, where it is not the host's.
    var tlsServerName = ""
    var skipsVerification = false

    var command: [String] = []
    var container = ""
    var aliasNode = ""
    var aliasService = ""

    /// Results in a row that it takes.
    var successBeforePassing = 0
    var failuresBeforeWarning = 0
    var failuresBeforeCritical = 0
    /// How long it may be critical before its service is removed; zero for ever.
    var deregisterAfter = Duration.zero
    /// Bytes of output that are kept.
    var outputLimit = 0

    /// Nil if it says nothing of what is to be checked.
    var kind: Kind? {
        if id == Maintenance.nodeID || id.hasPrefix(bytes: Maintenance.servicePrefix) { return .maintenance }
        if !grpc.isEmpty { return .grpc }
        if !http.isEmpty { return .http }
        if ttl > .zero { return .ttl }
        if !tcp.isEmpty { return .tcp }
        if !udp.isEmpty { return .udp }
        if !aliasNode.isEmpty || !aliasService.isEmpty { return .alias }
        if !command.isEmpty { return container.isEmpty ? .script : .docker }
        return nil
    }

    /// The name or IP address that it connects to; nil if it makes no connection.
    var host: String? {
        switch kind {
        case .http: HTTPProbe.address(of: self)?.host
        case .tcp: HostAndPort(tcp)?.host
        case .udp: HostAndPort(udp)?.host
        case .grpc: HostAndPort(String(grpc.cut(byte: "/").before))?.host
        case .ttl, .docker, .script, .alias, .maintenance, nil: nil
        }
    }

    /// Parses the body of `PUT /v1/agent/check/register`.
    ///
    /// - Throws: `HTTPError` 400 in Consul's words.
    static func request(_ body: [UInt8], allowsCommands: Bool) throws(HTTPError) -> CheckDefinition {
        var check = try AgentRequest.decode(CheckDefinition.self, from: body)
        if check.name.isEmpty { throw HTTPError(.badRequest, "Missing check name") }
        if check.id.isEmpty { check.id = check.name }
        return try CheckRules.checked(check, allowsCommands: allowsCommands)
    }

    /// The check that takes a node or a service out of use (Consul's maintenance mode).
    enum Maintenance {
        static let nodeID = "_node_maintenance"
        static let servicePrefix = "_service_maintenance:"

        static func definition(ofService id: String?, reason: String) -> CheckDefinition {
            var check = CheckDefinition()
            check.id = id.map { servicePrefix + $0 } ?? nodeID
            check.serviceID = id ?? ""
            check.name = id == nil ? "Node Maintenance Mode" : "Service Maintenance Mode"
            let what = id == nil ? "node" : "service"
            check.notes =
                reason.isEmpty
                ? "Maintenance mode is enabled for this \(what), but no reason was provided. This is a default message."
                : CatalogLimits.shortened(reason)
            return check
        }
    }
}

extension CheckDefinition: Codable {
    init(from decoder: any Decoder) throws {
        let members = try ConsulMembers(decoder)
        id = try members.text("ID")
        if id.isEmpty { id = try members.text("CheckID") }
        name = try members.text("Name")
        notes = try members.text("Notes")
        serviceID = try members.text("ServiceID")
        let word = try members.text("Status")
        status = CatalogCheck.Status(rawValue: word)
        guard status != nil || word.isEmpty else { throw CheckRules.badStatus }
        ttl = try members.duration("TTL")
        interval = try members.duration("Interval")
        timeout = try members.duration("Timeout")
        http = try members.text("HTTP")
        method = try members.text("Method")
        header = try members.value("Header") ?? [:]
        body = try members.text("Body")
        disablesRedirects = try members.flag("DisableRedirects")
        tcp = try members.text("TCP")
        udp = try members.text("UDP")
        grpc = try members.text("GRPC")
        usesTLS = try members.flag("GRPCUseTLS") || members.flag("TCPUseTLS")
        tlsServerName = try members.text("TLSServerName")
        skipsVerification = try members.flag("TLSSkipVerify")
        container = try members.text("DockerContainerID")
        command = try Self.command(members)
        aliasNode = try members.text("AliasNode")
        aliasService = try members.text("AliasService")
        successBeforePassing = try members.number("SuccessBeforePassing")
        failuresBeforeWarning = try members.number("FailuresBeforeWarning")
        failuresBeforeCritical = try members.number("FailuresBeforeCritical")
        deregisterAfter = try members.duration("DeregisterCriticalServiceAfter")
        outputLimit = try members.number("OutputMaxSize")
        for name in ["H2PING", "OSService"] {
            if try !members.text(name).isEmpty { throw CheckRules.unsupported(name) }
        }
    }

    /// Clients that are older than Consul 1.0 send one line for a shell.
    private static func command(_ members: ConsulMembers) throws -> [String] {
        for name in ["ScriptArgs", "Args"] {
            let command = try members.texts(name)
            if !command.isEmpty { return command }
        }
        let script = try members.text("Script")
        let shell = try members.text("Shell")
        return script.isEmpty ? [] : [shell.isEmpty ? "/bin/sh" : shell, "-c", script]
    }

    /// Leaves out members without a value.
    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: ConsulMembers.Name.self)
        func put<Value: Encodable & Equatable>(_ name: String, _ value: Value, besides nothing: Value) throws {
            if value != nothing { try members.encode(value, forKey: ConsulMembers.Name(name)) }
        }
        let texts = [
            ("ID", id), ("Name", name), ("Notes", notes), ("ServiceID", serviceID), ("Status", status?.rawValue ?? ""),
            ("HTTP", http), ("Method", method), ("Body", body), ("TCP", tcp), ("UDP", udp), ("GRPC", grpc),
            ("TLSServerName", tlsServerName), ("DockerContainerID", container), ("AliasNode", aliasNode),
            ("AliasService", aliasService),
        ]
        for (name, text) in texts { try put(name, text, besides: "") }
        let durations = [
            ("TTL", ttl), ("Interval", interval), ("Timeout", timeout),
            ("DeregisterCriticalServiceAfter", deregisterAfter),
        ]
        for (name, duration) in durations where duration > .zero {
            try members.encode(ConsulDuration(duration), forKey: ConsulMembers.Name(name))
        }
        let flags = [
            ("DisableRedirects", disablesRedirects), (tcp.isEmpty ? "GRPCUseTLS" : "TCPUseTLS", usesTLS),
            ("TLSSkipVerify", skipsVerification),
        ]
        for (name, flag) in flags { try put(name, flag, besides: false) }
        let numbers = [
            ("SuccessBeforePassing", successBeforePassing), ("FailuresBeforeWarning", failuresBeforeWarning),
            ("FailuresBeforeCritical", failuresBeforeCritical), ("OutputMaxSize", outputLimit),
        ]
        for (name, number) in numbers { try put(name, number, besides: 0) }
        try put("Header", header, besides: [:])
        try put("ScriptArgs", command, besides: [])
    }
}
