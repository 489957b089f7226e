import APIClient
import HTTP
import Model
import Platform

/// Creates a service, or replaces the settings of an existing one.
enum ServiceDeploy: Command {
    static let syntax = Syntax(
        path: ["service", "deploy"], summary: "Create a service, or replace the settings of an existing one",
        positionals: [.init("NAME", "Service name, also its DNS name on its networks")],
        options: [
            .required("image", "IMAGE", "Container image"),
            .flag(
                "yes", short: "y",
                "Do not ask before routes, published ports or networks are removed, or a database gets a second server"),
        ] + ServiceSpec.options + [ServiceSpec.defaultNetworkOption, PlannedChange.option] + ConvergenceWait.options,
        trailing: "COMMAND ARG...",
        notes: [
            "Running 'deploy' again replaces all settings except the number of replicas. Options that you leave out are reset. "
                + "To change single settings, use 'clusterctl service update'.",
            "Without --network, an administrator's new service joins the default network if the cluster has that turned on. "
                + "A service with a protected route does not.",
            "The command waits until all tasks run. If they fail to start, it prints the reason and exits with status 1.",
        ],
        examples: [
            .init(
                "clusterctl service deploy web --image web:1 --replicas 3 --route shop.example.com:8000",
                "Serve port 8000 of three replicas as https://shop.example.com on every node"),
            .init(
                "clusterctl service deploy web --image web:1 --replicas 3 --publish 8080:80",
                "Run three replicas and publish port 80 of the containers as port 8080 of every node"),
            .init(
                "clusterctl service deploy worker --image app:1 --network shop --env QUEUE=jobs -- run-worker --verbose",
                "Override the command of the image"),
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try given.readingEnvFiles(into: "env")
        try await MissingImageWarnings.deferring(arguments, session) { try await deploy(arguments, in: $0) }
    }

    private static func deploy(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        // Parsed once before the first request, so that mistakes are reported early.
        _ = try ServiceSpec.spec(name: name, from: arguments)
        var isConfirmed = arguments.flag("yes")
        let isPlan = arguments.flag("plan")
        var before: Service?
        let id = try await Retry.outOfSequence { () -> String? in
            guard let existing = try await service(named: name, in: session) else {
                var spec = try ServiceSpec.spec(name: name, from: arguments)
                try await spec.findFiles(session)
                let reach = try await spec.joinDefaultNetwork(arguments, replacing: nil, session)
                if isPlan {
                    try await PlannedChange.show(spec, of: nil, in: session)
                    if let reach { session.console.warn(reach) }
                    return nil
                }
                try await Hazards.confirm(spec, after: nil, arguments, session)
                let made = try await session.engine.fetch(
                    Created.self, ["services", "create"], method: .post, json: spec,
                    headers: await spec.imageLogin(session))
                session.console.line("\(name) created (\(made.id))")
                if let reach { session.console.warn(reach) }
                session.console.warn(of: made.warnings)
                return made.id
            }
            var spec = try ServiceSpec.spec(name: name, from: arguments, previous: existing.spec)
            try await spec.findFiles(session)
            _ = try await spec.joinDefaultNetwork(arguments, replacing: existing.spec, session)
            if isPlan {
                try await PlannedChange.show(spec.keepingScale(of: existing.spec), of: existing, in: session)
                return nil
            }
            if !isConfirmed {
                try await LostConnections.confirm(existing, spec, session)
                try await Hazards.confirm(spec, after: existing.spec, arguments, session)
            }
            isConfirmed = true
            try await existing.update(to: spec, session, headers: await spec.imageLogin(session))
            session.console.line("\(name) updated (\(existing.id))")
            before = existing
            return existing.id
        }
        if let id { try await ConvergenceWait.run(id, arguments, in: session, before: before) }
    }

    /// The service of this name, or nil. IDs of others may begin like it.
    private static func service(named name: String, in session: Session) async throws -> Service? {
        do {
            let found = try await session.engine.fetch(
                Service.self, ["services", name], query: [("insertDefaults", "false")])
            guard found.id != name else {
                throw Failure(
                    "'\(name)' is the ID of the service \(found.name ?? "") and cannot be the name of a new one")
            }
            return found.name == name ? found : nil
        } catch let error as EngineError where error.isNotFound || error.status == 400 {
            // 400: the IDs of several begin like it.
            return nil
        }
    }
}

extension Service {
    /// Writes another specification, naming the version this one was read at, and shows what the managers warn of.
    func update(
        to spec: ServiceSpec, _ session: Session, query: [(String, String?)] = [], headers: HTTPHeaders = HTTPHeaders()
    ) async throws {
        session.console.warn(of: try await session.engine.update(self, to: spec, query: query, headers: headers))
    }
}

extension ServiceSpec {
    /// The user's login at the registry of the image, for the manager that pulls it. Most images need none, so that nothing here fails.
    func imageLogin(_ session: Session) async -> HTTPHeaders {
        let image = PinnedImage(taskTemplate.containerSpec?.image ?? "").name
        return (try? await RegistryLogins(session.environment).headers(for: image)) ?? HTTPHeaders()
    }
}

extension Arguments {
    /// Adds the variables of `--env-file` to those of an option. The option wins over files, and a later line over an earlier one.
    func readingEnvFiles(into option: String) throws -> Arguments {
        var names = Set(values(option).map { Array($0.cut(byte: "=").before.utf8) })
        let added = try ContainerArguments.environment(files: values("env-file"), []).reversed()
            .filter { names.insert(Array($0.cut(byte: "=").before.utf8)).inserted }
        var arguments = self
        if !added.isEmpty { arguments.values[option] = added.reversed() + values(option) }
        return arguments
    }
}

extension Console {
    /// Shows what the managers warn of.
    func warn(of warnings: [String]?) {
        for warning in warnings ?? [] { warn("Warning: \(Terminal.harmless(warning))") }
    }
}
