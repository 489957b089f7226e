import Model

/// The options that name a role, for users and for tokens.
enum RoleOptions {
    static let all: [Syntax.Option] = [
        .value("role", Role.Name.allCases.map(\.rawValue).joined(separator: "|"), "Predefined role"),
        .repeated("stack", "NAME", "Limit a viewer or a deployer to this stack"),
        .repeated("domain", "DOMAIN", "Domain that the routes of these stacks may use, with the names below it"),
    ]

    static let note = """
        A guest has no permissions in the cluster, and can visit routes that list the user. A viewer reads everything but secrets. A deployer
        also changes services, stacks and their data, and opens terminals, but gets no access to the nodes. An admin may do everything.
        """

    /// Nil without `--role`.
    static func role(in arguments: Arguments) throws(UsageError) -> Role? {
        guard let name = try arguments.choice("role", of: Role.Name.allCases.map(\.rawValue)).flatMap(Role.Name.init)
        else {
            guard arguments.flag("stack") || arguments.flag("domain") else { return nil }
            throw arguments.usage("--stack and --domain need --role")
        }
        return Role(name, stacks: arguments.values("stack"), domains: arguments.values("domain"))
    }
}
