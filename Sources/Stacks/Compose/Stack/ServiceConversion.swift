import DockerAPI
import Model
import Platform

/// Converts a service of a project to a service of the cluster, and notes which settings the cluster does not support.
struct ServiceConversion {
    let key: String
    let project: Setting
    let names: StackNames
    /// Settings of the service that were not read yet.
    var settings: SettingTaker
    private(set) var notices: [Notice] = []
    /// Its networks, by their names in the file.
    private(set) var networks: [String] = []
    /// Published ports that are open on single addresses.
    var portAddresses: [(port: PortConfig, address: IPv4Address)] = []
    /// See `StackService.restrictedPorts`.
    var restrictedPorts: [PortConfig] = []
    /// See `Label.openPorts`.
    var openPorts: Set<UInt32> = []
    /// Container ports that get one of several published ports.
    var portRanges: [StackPortRange] = []
    /// GPUs and other devices by the Container Device Interface, from wherever the file names them.
    var deviceRequests: [HostOptions.DeviceRequest] = []
    /// Services that run before its tasks.
    private(set) var steps: [StackService] = []

    init(_ key: String, _ setting: Setting, in project: Setting, names: StackNames) {
        self.key = key
        self.project = project
        self.names = names
        settings = SettingTaker(setting, "services.\(key)", at: setting.place)
    }

    mutating func service(_ files: inout StackFiles) throws(ComposeError) -> StackService {
        let name = try names.checked(key, at: settings.place)
        let places = placesOfFields
        let build = try build()
        let main = try mainService()
        if let provider = settings.take("provider") {
            throw ComposeError(
                "\(settings.path).provider: clusters cannot run a service by another program. Leave it out, for example "
                    + "with a profile", at: provider.place)
        }
        guard let image = settings.text("image") ?? build?.image, !image.isEmpty else {
            throw ComposeError("the service \(key) needs an image or a build", at: settings.place)
        }
        var container = try container(image)
        container.secrets = try references(.secret, &files)
        container.configs = try references(.config, &files)
        var task = TaskSpec(containerSpec: container)
        task.networks = try attachments(besides: main)
        task.logDriver = try logDriver()
        var spec = ServiceSpec(name: name, taskTemplate: task)
        try deployment(&spec, image)
        try routes(of: &spec, &files)
        spec.adoptLabels()
        if let main { spec.labels?[Label.group.name] = names.scoped(main) }
        if spec.group != nil { spec.labels?[Label.replicas.name] = nil }
        if main != nil { spec.mode = .replicated(1) }
        spec.taskTemplate.containerSpec?.hostOptions = try hostOptions()
        let replicas = spec.mode?.replicated?.replicas ?? 1
        let ports = spec.isOnHostNetwork || spec.hasNoNetwork ? nil : try ports(replicas: replicas)
        spec.endpointSpec?.ports = ports
        entryPoints(of: &spec)
        for (port, address) in portAddresses { PortAddresses.add(port, on: address, to: &spec.labels) }
        if !openPorts.isEmpty {
            spec.labels?[Label.openPorts.name] = openPorts.sorted().map(String.init).joined(separator: ",")
        }
        var service = StackService(key: key, place: settings.place, spec: spec)
        service.restrictedPorts = restrictedPorts
        try addDependencies(to: &service)
        let steps = settings.take("pre_start")
        reportRest()
        service.build = build
        service.portRanges = portRanges
        service.pullsAlways = settings.rest["pull_policy"]?.text == "always"
        service.places = places
        if let steps { self.steps = try self.steps(before: &service, steps) }
        return service
    }

    mutating func note(_ message: String, _ key: String, at place: Place? = nil) {
        let diverts = Self.divertingKeys.contains(where: key.hasSuffix)
        notices.append(
            Notice(message, subject: "service \(self.key)", key: key, divertsData: diverts, at: place ?? settings.place)
        )
    }

    /// Tells of settings below one of the service's that nobody took.
    mutating func report(_ taker: SettingTaker) {
        let above = taker.path.after(bytes: settings.path + ".").map { "\($0)." } ?? ""
        for (key, value) in taker.rest.entries where !value.isNull {
            note(Self.reasons[above + key] ?? "not supported by clusters", above + key, at: value.place)
        }
    }

    private mutating func reportRest() {
        for (key, value) in settings.rest.entries where !value.isNull {
            // All ports of a service can be reached on its networks, and all its services by their names.
            if ["expose", "profiles", "container_name", "links"].contains(key) { continue }
            if let usual = Self.usual[key], usual == value.text?.lowercased() { continue }
            if key == "pull_policy" {
                if let reason = Self.reason(ofPulling: value.text ?? "") { note(reason, key, at: value.place) }
                continue
            }
            note(Self.reasons[key] ?? "not supported by clusters", key, at: value.place)
        }
    }

    /// The settings that decide where traffic or data goes.
    private static let divertingKeys = [
        "network_mode", "volumes_from", ".ipv4_address", ".ipv6_address", ".link_local_ips",
    ]

    /// Values that change nothing.
    private static let usual = ["attach": "true", "use_api_socket": "false"]

    /// Why a `pull_policy` has no effect; nil if nodes do just that.
    private static func reason(ofPulling policy: String) -> String? {
        switch policy {
        case "missing", "if_not_present", "always": nil
        case "never": "nodes pull an image that they do not have"
        case "build": "an image that exists is built again with 'stack deploy --build' only"
        default: lookUps
        }
    }

    private static let lookUps =
        "a tag is looked up again if the file names another image, or with 'stack deploy --resolve-image always'"

    private static let reasons = [
        "network_mode":
            "not supported by clusters. The service is on its 'networks', or else on the stack's default network",
        "ports": "a service has all ports that it opens on the network of its node, and none without a network",
        "volumes_from":
            "it shares only the named volumes and paths of a service of this stack. Name the volumes in both services",
        "develop": "for development on one machine only",
        "attach": "for 'docker compose up' only",
        "pull_refresh_after": lookUps,
        "use_api_socket": "not supported by clusters. Mount the socket of the node under 'volumes'",
    ]

    // MARK: Parts

    private mutating func references(
        _ kind: StackFile.Kind, _ files: inout StackFiles
    ) throws(ComposeError) -> [FileReference]? {
        var result: [FileReference] = []
        for entry in settings.take("\(kind)s")?.list ?? [] {
            result.append(try files.reference(kind, entry, of: key))
        }
        return result.isEmpty ? nil : result.sorted { ($0.name ?? "") < ($1.name ?? "") }
    }

    /// - Parameter main: the service whose networks it shares.
    private mutating func attachments(besides main: String?) throws(ComposeError) -> [NetworkAttachmentConfig] {
        let place = settings.place
        var entries = settings.take("networks")?.fields?.entries ?? []
        let labels = settings.rest["deploy"]?["labels"]?.fields?.entries ?? []
        let isMember =
            main != nil || GroupLabels(Dictionary(labels.map { ($0.key, $0.value.text ?? "") }) { $1 }) != nil
        if entries.isEmpty, isMember { return [] }
        if let mode = settings.rest["network_mode"]?.text, NetworkAttachmentConfig.predefined.contains(mode) {
            _ = settings.take("network_mode")
            return [NetworkAttachmentConfig(target: mode)]
        }
        let names = [key] + [settings.rest["container_name"]?.text].compactMap(\.self).filter { $0 != key }
        if entries.isEmpty { entries = [("default", Setting(.fields(Fields()), at: place))] }
        var result: [NetworkAttachmentConfig] = []
        for (network, setting) in entries {
            let definition = project["networks"]?.fields?[network]
            guard definition != nil || network == "default" else {
                throw ComposeError("the network \(network) is not defined under 'networks'", at: setting.place)
            }
            var taker = SettingTaker(setting, "\(settings.path).networks.\(network)", at: place)
            let target = try self.names.name(network, definition, at: setting.place)
            networks.append(network)
            result.append(
                NetworkAttachmentConfig(
                    target: target, aliases: taker.texts("aliases") + names, driverOpts: try taker.pairs("driver_opts"))
            )
            for name in ["ipv4_address", "ipv6_address"] {
                guard let address = taker.take(name) else { continue }
                note(
                    "a task has no fixed address. Other services reach it as '\(key)'", "networks.\(network).\(name)",
                    at: address.place)
            }
            report(taker)
        }
        return result.sorted { $0.target < $1.target }
    }

    private mutating func logDriver() throws(ComposeError) -> LogDriver? {
        var logging = settings.below("logging")
        guard !logging.isEmpty else { return nil }
        return LogDriver(name: logging.text("driver") ?? "json-file", options: try logging.pairs("options"))
    }

    private mutating func addDependencies(to service: inout StackService) throws(ComposeError) {
        for (other, setting) in settings.take("depends_on")?.fields?.entries ?? [] {
            var taker = SettingTaker(setting, "\(settings.path).depends_on.\(other)", at: settings.place)
            let words = StackService.Condition.allCases.map(\.rawValue)
            service.dependencies[other] =
                try taker.choice("condition", of: words).flatMap(StackService.Condition.init) ?? .started
            if try taker.flag("required") == false {
                service.optionalDependencies = (service.optionalDependencies ?? []) + [other]
            }
            if try taker.flag("restart") == true { service.restartsWith = (service.restartsWith ?? []) + [other] }
        }
    }

    /// The image to build. Docker's stacks do not have this, because nodes do not build.
    private mutating func build() throws(ComposeError) -> StackBuild? {
        guard let setting = settings.take("build") else { return nil }
        var taker = SettingTaker(setting, "\(settings.path).build", at: setting.place)
        let image = settings.rest["image"]?.text ?? "\(names.stack)-\(key)"
        var build = StackBuild(image: image, context: taker.text("context") ?? "")
        build.contexts = try taker.pairs("additional_contexts") ?? [:]
        // They are passed on as NAME=SOURCE, where such a name could change the source.
        if let name = build.contexts.keys.first(where: { $0.isEmpty || $0.contains(byte: "=") }) {
            throw ComposeError(
                "\(taker.path).additional_contexts: '\(name.prefix(80))' is not a name", at: setting.place)
        }
        build.dockerfile = taker.text("dockerfile")
        build.dockerfileText = taker.text("dockerfile_inline")
        build.target = taker.text("target")
        build.arguments = try taker.pairs("args") ?? [:]
        build.labels = try taker.pairs("labels") ?? [:]
        build.network = taker.text("network")
        build.cacheImages = taker.texts("cache_from")
        build.isWithoutCache = try taker.flag("no_cache") ?? false
        build.pulls = try taker.flag("pull") ?? false
        build.tags = taker.texts("tags")
        build.hosts = taker.texts("extra_hosts").map { host in
            let (name, address) = host.cut(byte: "=")
            return "\(name):\(address ?? "")"
        }
        build.sharedMemory = taker.text("shm_size")
        for entry in taker.take("secrets")?.list ?? [] {
            build.secrets[entry["target"]?.text ?? entry["source"]?.text ?? ""] = try buildSecret(entry)
            for key in ["uid", "gid", "mode"] where entry[key] != nil {
                note("builds choose the owner and mode of a secret", "build.secrets.\(key)", at: entry.place)
            }
        }
        report(taker)
        return build
    }

    private func buildSecret(_ entry: Setting) throws(ComposeError) -> StackBuild.Secret {
        let source = entry["source"]?.text ?? ""
        let secret = project["secrets"]?.fields?[source]
        if let file = secret?["file"]?.text { return .file(file) }
        if let variable = secret?["environment"]?.text { return .variable(variable) }
        throw ComposeError(
            "\(settings.path).build.secrets: \(source) must be defined under 'secrets' with a file or an environment",
            at: entry.place)
    }
}
