import APIClient
import Compose
import Model
import Platform
import RouteLabels
import Stacks

/// Creates the staging stack of a stack, and deploys it.
enum StagingCreate: Command {
    static let syntax = Syntax(
        path: ["staging", "create"],
        summary: "Create a lasting, isolated copy of a stack with its own host name and variables",
        positionals: [StackFileArguments.optionalName],
        options: [
            .value("name", "NAME", "Name of the copy (default STACK-staging)"),
            .repeated("env", short: "e", "NAME=VALUE", "Store a variable of the copy"),
            .value("env-file", "FILE", "Store the variables of a file such as .env.staging"),
            StagingStack.shareOption, Hazards.option,
        ] + StagingStack.options + StackFileArguments.options.filter { $0.name != "env-file" },
        notes: [
            "It deploys the Compose files of this directory, or the commit that a pushed stack runs. compose.staging.yaml is merged over them.",
            "The copy has its own images, networks and empty volumes, no published ports, and no outbound access. It does not read .env.",
            "Later deployments and pushes to the copy are isolated in the same way. The command can be repeated.",
        ],
        examples: [
            .init(
                "clusterctl staging create --domain staging.example.com --env-file .env.staging",
                "Create shop-staging in the directory of shop")
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let production = try await ProductionStack(try StackFileArguments.naming(given).positionals[0], session)
        guard production.basis.release.template == nil else {
            throw Failure(
                "\(production.name) is installed from a template, and has no project to copy",
                hint: "Install the template again under another name.")
        }
        let name = given.value("name") ?? production.name + StagingStack.suffix
        try StackFileArguments.checkName(name)
        var deploy = Arguments(path: given.path)
        deploy.positionals = [name]
        for option in ["compose-file", "profile"] { deploy.values[option] = given.values[option] }
        if production.isPushed, !deploy.values.isEmpty {
            throw given.usage("\(production.name) is deployed from git, so --compose-file and --profile do not apply")
        }
        // A mistake in the files, or the wrong directory, must leave no record behind.
        if !production.isPushed, !given.values("compose-file").contains("-") {
            _ = try StackFileArguments.projectForName(deploy)
        }
        try await store(name, of: production, given, session)
        try await connect(name, like: production, session)
        if production.isPushed { return try await StackRebuild.run(name, query: given.query(flags: ["yes"]), session) }
        // An image of that name from an earlier stack has no record of its variables.
        deploy.values["build"] = [""]
        deploy.values["stack"] = [name]
        deploy.values["yes"] = given.values["yes"]
        try await Deploy.run(deploy, in: session)
        try await session.showAddresses(of: name)
    }

    private static func store(
        _ name: String, of production: ProductionStack, _ arguments: Arguments, _ session: Session
    )
        async throws
    {
        let values = Dictionary(try StackEnv.valuesOfFile(arguments)) { $1 }.merging(try arguments.pairs("env") ?? [:])
        { $1 }
        let original = production.settings.stack
        var stored: Set<String> = []
        try await session.engine.editSettings(of: name) { settings in
            var staging = settings.staging ?? .init(of: production.name)
            guard staging.production == production.name else {
                throw Failure("\(name) is the staging stack of \(staging.production)")
            }
            staging.host = staging.host ?? production.settings.cluster.host(of: name)
            try StagingStack.apply(arguments, to: &staging)
            guard staging.host != nil || !production.services.contains(where: { RouteSet.mayBeIn($0.spec) }) else {
                throw arguments.usage("give the copy a host name with --domain, such as staging.example.com")
            }
            if settings.staging == nil {
                let team = (original.owner?.team?.labels ?? [:]).filter { $0.key != StackLabel.name }
                settings.labels = team.merging(original.labels) { $1 }
                settings.variables.merge(original.variables.filter { $0.key.hasPrefix(bytes: "COMPOSE_") }) { own, _ in
                    own
                }
            }
            settings.staging = staging
            settings.folder = settings.folder ?? original.folder
            settings.variables.merge(try production.variables(sharedBy: staging)) { $1 }
            for (key, value) in values {
                // Services expect a secret in the same form as in production.
                var variable = settings.variables[key] ?? original.variables[key] ?? .init(value, isSecret: false)
                variable.value = value
                settings.variables[key] = value.isEmpty ? .init("", isSecret: false) : variable
            }
            stored = Set(settings.variables.keys)
        }
        let lacking = Set(production.values.keys).subtracting(stored).subtracting(production.connectedVariables)
            .filter { $0 != "HOME" && !$0.hasPrefix(bytes: "COMPOSE_") }.sorted()
        guard !lacking.isEmpty else { return }
        session.console.warn(of: [
            "\(name) lacks these variables of \(production.name): \(lacking.joined(separator: ", ")). Give it its own with --env or --env-file"
        ])
    }

    /// Gives the copy an empty database of its own for each one that production is connected to.
    private static func connect(_ name: String, like production: ProductionStack, _ session: Session) async throws {
        for original in production.connections {
            let client = try await ClientStack(name, session)
            guard let variable = original.variable, client.settings.variables[variable] == nil else { continue }
            guard client.settings.staging?.allowsOutbound == true else {
                session.console.warn(of: [
                    "\(name) gets no \(variable), because the network of \(original.provider) has outbound access. With "
                        + "--outbound allow, it gets a database of its own there"
                ])
                continue
            }
            var connect = Arguments(path: AppConnect.syntax.path)
            connect.positionals = [original.provider, name]
            connect.values["variable"] = [variable]
            connect.values["service"] = original.services
            if original.name != production.name { connect.values["database"] = ["\(name)-\(original.name)"] }
            try await AppConnect.run(connect, in: session)
        }
    }
}
