import APIClient
import HTTP
import Model
import Platform

/// Creates an API token.
enum TokenCreate: Command {
    static let syntax = Syntax(
        path: ["token", "create"], summary: "Create an API token for a program, limited by a policy",
        positionals: [
            .init("NAME", "Token name. The policy of 'anonymous' applies to Consul API clients without a token")
        ],
        options: [
            .value("policy", "FILE", "File with the policy, - for standard input, or the policy itself")
        ] + RoleOptions.all + [
            .value("ttl", "DURATION", "Validity of the token (default: until it is removed)"),
            .flag("quiet", short: "q", "Print only the token"),
        ],
        notes: [
            """
            The token is shown only once. Programs send it as 'Authorization: Bearer TOKEN' or as Consul clients do. clusterctl
            reads it from $CLUSTER_TOKEN.
            """,
            "A token needs --role or --policy. " + RoleOptions.note,
            """
            A policy is a list of rules. Everything else is denied:
                {"rules": [
                    {"kind": "key", "prefix": "app/", "access": "write"},
                    {"kind": "service", "labels": ["team=web"], "access": "write"},
                    {"kind": "node", "access": "read"}]}
            'kind' is service, task, node, network, secret, config, container, image, volume, key, session, catalog, cluster or
            '*' for all. 'access' is read, write, which includes read, or admin, which includes both. 'prefix' limits a rule to
            keys. 'labels', each KEY=VALUE or KEY, limits it to services, networks, nodes, volumes, secrets and configs that have
            these labels, and to the tasks of such services. What the token creates or changes must have them, too. 'domains'
            lists the host names that the routes of such services may use, each with the names below it.
            Beside 'rules', "require": {"userns": "auto"} or {"runtime": "runsc"} isolates all containers that the token creates.
            """,
            """
            Some actions need admin access. For 'service' and 'container': privileged containers, and files, devices and other privileges
            of the node; for 'service' also wildcard and default routes. For 'volume': driver options. For 'node': promoting,
            demoting and removing nodes. For 'cluster': tokens, certificates and backups. A service can use the secrets, configs
            and networks that the token can read.
            """,
            """
            The Consul API accepts clients without a token until a token named 'anonymous' exists. Its policy then applies to
            them.
            """,
        ],
        examples: [
            .init("clusterctl token create ci --role deployer --stack shop", "Allow a program to deploy one stack"),
            .init(
                "clusterctl token create anonymous --policy '{\"rules\": []}'",
                "Deny Consul API clients without a token"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var request: [String: JSONValue] = ["Name": .string(arguments.positionals[0])]
        switch (arguments.value("policy"), try RoleOptions.role(in: arguments)) {
        case (let text?, nil):
            let bytes = Array((text.hasPrefix("{") ? text : try Upload.text(of: text, upTo: 1 << 20)).utf8)
            // Sent unchanged, so that the daemon can name fields it does not know.
            request["Policy"] = try HTTPJSON.decode(JSONValue.self, from: bytes)
        case (nil, let role?): request["Role"] = try JSONValue(encoding: role)
        default: throw arguments.usage("use either --role or --policy")
        }
        if let ttl = try arguments.nanoseconds("ttl") { request["TTL"] = .integer(ttl) }
        let made = try await session.engine.fetch(
            Fetched<AccessTokenDetail>.self, ["tokens", "create"], method: .post, json: JSONValue.object(request))
        for warning in made.raw["Warnings"]?.array ?? [] {
            session.console.warn("Warning: " + Terminal.harmless(warning.plain))
        }
        switch session.format {
        case .json, .template: try session.show([made.raw])
        case .table:
            session.console.line(made.value.token ?? made.value.id)
            if made.value.token != nil, !arguments.flag("quiet") {
                session.console.warn("Store this token now. It is not shown again.")
            }
        }
    }
}
