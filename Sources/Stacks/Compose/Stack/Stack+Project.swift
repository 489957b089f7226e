import Model
import Platform

extension Stack {
    /// Converts a project to a stack.
    ///
    /// - Parameter sources: for the content of secrets and configs.
    /// - Throws: `ComposeError` that names the file and the line.
    public init(_ name: String, of project: Project, from sources: ProjectSources) throws(ComposeError) {
        self.name = name
        let names = StackNames(stack: name)
        let references = try ContainerReferences(in: project.settings, stack: name)
        let settings = references.project
        notices = project.notices + references.notices
        if settings["models"] != nil {
            notices.append(Notice("not supported", key: "models", at: settings["models"]?.place))
        }
        let action = try Self.failureAction(settings["x-martlet"]?["failure_action"])
        (rollsBack, pauses) = (action == "rollback", action == "pause" ? true : nil)
        var own = SettingTaker(settings["x-martlet"], "x-martlet", at: settings.place)
        savesData = try own.flag("save_data")
        updatedPaths = own.texts("update_files")
        projectDirectory = project.folder
        timeoutNanoseconds = try own.nanoseconds("timeout")
        guard timeoutNanoseconds ?? 1 > 0 else {
            throw ComposeError(
                "x-martlet.timeout must be longer than zero", at: settings["x-martlet"]?["timeout"]?.place)
        }
        ignoresUnsupported = try own.flag("ignore_unsupported") ?? false
        var sources = sources
        sources.variable = { [outer = sources.variable] in outer($0) ?? project.variables[$0] }
        var files = StackFiles(names: names, sources: sources, settings: settings)
        var usedNetworks: Set<String> = []
        var found: [StackService] = []
        for (key, setting) in settings["services"]?.fields?.entries ?? [] {
            var conversion = ServiceConversion(key, setting, in: settings, names: names)
            found.append(try conversion.service(&files))
            found += conversion.steps
            for source in (setting["volumes"]?.list ?? []).compactMap({ $0["source"] }) where source.wasRelative {
                guard let path = source.text else { continue }
                let home = Folders(project: project.folder, home: sources.variable("HOME")).resolve("~")
                relativeSources[path] = ProjectPath(
                    path, from: source.wasInHome ? home : project.folder, isHome: source.wasInHome)
            }
            usedNetworks.formUnion(conversion.networks)
            notices += conversion.notices
        }
        let joined = sources.connections.filter { $0.apply(to: &found) }.map(\.network)
        let hidden = sources.hiddenValues + sources.connections.flatMap(\.secrets)
        for index in found.indices {
            found[index].position = index
            try files.hide(hidden, in: &found[index])
        }
        Self.addAliases(ofLinksAmong: &found, settings)
        try Self.checkNames(of: found)
        Self.order(membersAmong: &found)
        Self.order(linksAmong: &found, settings)
        Self.groupByVolumes(&found)
        try Self.spreadDenial(among: &found)
        notices += Self.noticesAboutPeers(among: found)
        services = try Self.ordered(found, settings)
        labelDependencies()
        labelBuiltImages()
        labelImageGroups(settings)
        places = files.places
        for key in usedNetworks.sorted() {
            networks.append(try network(key, settings["networks"]?.fields?[key], names))
        }
        for name in joined where !networks.contains(where: { $0.name == name }) {
            networks.append(StackNetwork(name: name))
            networks[networks.count - 1].isExternal = true
        }
        self.files = files.used
        notices += files.notices
        Self.waitForCompletion(&services)
    }

    private static func failureAction(_ action: Setting?) throws(ComposeError) -> String? {
        guard let action, let text = action.text else { return nil }
        guard ["pause", "rollback"].contains(text) else {
            throw ComposeError(
                "x-martlet.failure_action must be pause or rollback, not '\(text.prefix(100))'", at: action.place)
        }
        return text
    }

    /// Services reach each other by their names in the file, so these must not clash.
    private static func checkNames(of services: [StackService]) throws(ComposeError) {
        for service in services where service.key.contains(byte: ".") {
            for other in services {
                let networks = (other.spec.taskTemplate.networks ?? []).map(\.target)
                guard let clash = ServiceName.clash(of: service.key, with: other.key, on: networks) else { continue }
                throw ComposeError(clash, at: service.place)
            }
        }
    }

    /// Has a service start behind those that it links to, as Docker Compose does. Links in a circle set no order: Docker's stacks may have
    /// them.
    private static func order(linksAmong services: inout [StackService], _ settings: Setting) {
        var dependencies = Dictionary(services.map { ($0.key, Set($0.dependencies.keys)) }) { $0.union($1) }
        for index in services.indices {
            let key = services[index].key
            for link in settings["services"]?.fields?[key]?["links"]?.list ?? [] {
                let (name, _) = (link.text ?? "").cut(byte: ":")
                let other = String(name)
                guard dependencies[other] != nil, services[index].dependencies[other] == nil,
                    !isBehind(other, key, dependencies)
                else { continue }
                services[index].dependencies[other] = .started
                dependencies[key]?.insert(other)
            }
        }
    }

    /// Gives a service the names under which others link to it, on the networks that it shares with them.
    private static func addAliases(ofLinksAmong services: inout [StackService], _ settings: Setting) {
        for service in services {
            let own = Set((service.spec.taskTemplate.networks ?? []).map(\.target))
            for link in settings["services"]?.fields?[service.key]?["links"]?.list ?? [] {
                let (key, alias) = (link.text ?? "").cut(byte: ":")
                guard let index = services.firstIndex(where: { $0.key == key }) else { continue }
                if services[index].spec.labels?[Label.containerName.name] != nil {
                    services[index].spec.labels?[Label.linked.name] = "true"
                }
                guard let alias else { continue }
                let networks = services[index].spec.taskTemplate.networks ?? []
                for (place, network) in networks.enumerated()
                where own.contains(network.target) && network.aliases?.contains(String(alias)) == false {
                    services[index].spec.taskTemplate.networks?[place].aliases?.append(String(alias))
                }
            }
        }
    }

    /// Whether a service needs another one, or is that one.
    private static func isBehind(_ service: String, _ other: String, _ dependencies: [String: Set<String>]) -> Bool {
        var seen: Set<String> = []
        var next = [service]
        while let service = next.popLast() {
            if service == other { return true }
            if seen.insert(service).inserted { next += dependencies[service] ?? [] }
        }
        return false
    }

    /// Each service behind those that it depends on, otherwise in the order of the file.
    private static func ordered(_ services: [StackService], _ settings: Setting) throws(ComposeError) -> [StackService]
    {
        var result: [StackService] = []
        var placed: Set<String> = []
        var waiting = services
        while !waiting.isEmpty {
            var later: [StackService] = []
            for service in waiting {
                if service.dependencies.keys.allSatisfy({ placed.contains($0) }) {
                    placed.insert(service.key)
                    result.append(service)
                } else {
                    later.append(service)
                }
            }
            guard later.count < waiting.count else {
                let names = later.map(\.key).joined(separator: ", ")
                throw ComposeError(
                    "services depend on each other in a cycle: \(names)",
                    at: settings["services"]?.fields?[later[0].key]?["depends_on"]?.place)
            }
            waiting = later
        }
        return result
    }

    /// Records in a label what each service needs, so that nodes can stop its tasks first without reading the release. The services of
    /// one group stop together, and do not name each other.
    private mutating func labelDependencies() {
        let groups = services.map { $0.spec.group?.mainNames($0.spec.labels) ?? [$0.name] }
        var needs: [String: Set<String>] = [:]
        for (index, service) in services.enumerated() {
            let all = service.dependencies.keys.reduce(into: Set<String>()) {
                $0.formUnion(needs[$1, default: []].union([$1]))
            }
            needs[service.key] = all
            let own = zip(services, groups).filter { $1.contains(where: groups[index].contains) }.map(\.0.key)
            let keys = all.subtracting(own).sorted()
            services[index].spec.labels?[Label.dependsOn.name] = keys.isEmpty ? nil : keys.joined(separator: ",")
        }
    }

    /// A service that others wait for to complete must not be started again, unless its file says otherwise.
    private static func waitForCompletion(_ services: inout [StackService]) {
        let awaited = Set(services.flatMap { $0.dependencies.filter { $0.value == .completed }.keys })
        for index in services.indices where awaited.contains(services[index].key) {
            guard services[index].spec.taskTemplate.restartPolicy == nil else { continue }
            services[index].spec.taskTemplate.restartPolicy = RestartPolicy(
                condition: RestartPolicy.Condition.none, maxAttempts: 0)
        }
    }

    private mutating func network(
        _ key: String, _ setting: Setting?, _ names: StackNames
    ) throws(ComposeError) -> StackNetwork {
        let place = setting?.place ?? Place(file: "", line: 0)
        var result = StackNetwork(name: try names.name(key, setting, at: place))
        places["network \(result.name)"] = setting?.place
        result.isExternal = StackNames.external(setting, key) != nil
        guard !result.isExternal else { return result }
        var taker = SettingTaker(setting, "networks.\(key)", at: place)
        _ = (taker.take("external"), taker.take("name"))
        result.isInternal = try taker.flag("internal") ?? false
        result.isAttachable = try taker.flag("attachable") ?? false
        result.options = try taker.pairs("driver_opts") ?? [:]
        result.labels = try names.labels(taker.pairs("labels"))
        if let driver = taker.text("driver"), !["overlay", "bridge", "default"].contains(driver) {
            notices.append(
                Notice(
                    "the driver \(driver) connects containers of one node only. An overlay network is used instead",
                    subject: "network \(key)", key: "driver", divertsData: true, at: setting?["driver"]?.place ?? place)
            )
        }
        var ipam = taker.below("ipam")
        result.ipam = try addressing(&ipam, "network \(key)")
        result.hasIPv6 = try taker.flag("enable_ipv6") ?? false
        if try taker.flag("enable_ipv4") == false {
            notices.append(
                Notice(
                    "overlay networks always have IPv4", subject: "network \(key)", key: "enable_ipv4",
                    at: setting?["enable_ipv4"]?.place ?? place))
        }
        report(taker, "network \(key)")
        return result
    }

    private mutating func addressing(
        _ ipam: inout SettingTaker, _ subject: String
    ) throws(ComposeError) -> IPAMConfiguration? {
        var pools: [IPAMConfiguration.Pool] = []
        for pool in ipam.take("config")?.list ?? [] {
            var taker = SettingTaker(pool, ipam.path + ".config", at: pool.place)
            pools.append(
                .init(
                    subnet: taker.text("subnet"), gateway: taker.text("gateway"), ipRange: taker.text("ip_range"),
                    auxiliaryAddresses: try taker.pairs("aux_addresses")))
        }
        let driver = ipam.text("driver")
        report(ipam, subject, below: "ipam.")
        return pools.isEmpty ? nil : IPAMConfiguration(driver: driver ?? "default", config: pools)
    }

    private mutating func report(_ taker: SettingTaker, _ subject: String, below: String = "") {
        for (key, value) in taker.rest.entries where !value.isNull {
            notices.append(Notice("not supported", subject: subject, key: below + key, at: value.place))
        }
    }
}
