import DockerAPI
import Model
import Platform

/// Settings that join a service with the tasks of another one.
extension ServiceConversion {
    /// Labels that configure a service or its routes. Its steps do not inherit them.
    private static let settingPrefixes = [Label.namespace, "traefik."]

    /// The service whose network namespace `network_mode: service:NAME` names; by its name in the file.
    mutating func mainService() throws(ComposeError) -> String? {
        guard let setting = settings.rest["network_mode"], let mode = setting.text else { return nil }
        if mode == "bridge" || mode == "default" { _ = settings.take("network_mode") }
        guard let name = mode.after(bytes: "service:").map(String.init) else { return nil }
        _ = settings.take("network_mode")
        let main = try owner(of: name, at: setting.place)
        for (key, remedy) in [
            ("networks", "Leave out one of them"), ("ports", "Publish the ports at \(main)"),
        ] where settings.rest[key]?.list?.isEmpty == false || settings.rest[key]?.fields?.isEmpty == false {
            throw ComposeError(
                "\(settings.path): network_mode and \(key) cannot be used together. \(remedy)", at: setting.place)
        }
        let (own, other) = (project["services"]?.fields?[key], project["services"]?.fields?[main])
        let scale = { (service: Setting?) in (service?["deploy"]?["replicas"] ?? service?["scale"])?.text ?? "1" }
        let kind = { (service: Setting?) in service?["deploy"]?["mode"]?.text ?? "replicated" }
        let isScaled = own?["deploy"]?["replicas"] != nil || own?["scale"] != nil
        guard !isScaled || scale(own) == scale(other), own?["deploy"]?["mode"] == nil || kind(own) == kind(other)
        else {
            throw ComposeError(
                "\(settings.path).deploy: the number of tasks follows \(main), whose network they share",
                at: setting.place)
        }
        return main
    }

    /// The last one of a chain of services that share each other's network.
    private func owner(of name: String, at place: Place) throws(ComposeError) -> String {
        var (name, seen) = (name, Set([key]))
        while true {
            guard let service = project["services"]?.fields?[name] else {
                throw ComposeError("\(settings.path).network_mode: there is no service \(name)", at: place)
            }
            guard seen.insert(name).inserted else {
                throw ComposeError("\(settings.path).network_mode leads back to the service itself", at: place)
            }
            guard let next = service["network_mode"]?.text?.after(bytes: "service:") else { return name }
            name = String(next)
        }
    }

    /// The services that run the steps of `pre_start` before the tasks of this one.
    mutating func steps(before service: inout StackService, _ steps: Setting) throws(ComposeError) -> [StackService] {
        guard service.spec.group == nil else {
            note("not supported for a service that shares the network of another one", "pre_start", at: steps.place)
            return []
        }
        var result: [StackService] = []
        for (index, entry) in (steps.list ?? []).enumerated() {
            var taker = SettingTaker(entry, "\(settings.path).pre_start", at: entry.place)
            result.append(try step(index + 1, of: service, &taker))
            report(taker)
        }
        let text = YAMLWriter.text(of: steps)
        service.spec.taskTemplate.containerSpec?.labels?[Label.preStart.name] = Digest.hex(
            Digest.sha256(Array(text.utf8)).prefix(6))
        for step in result { service.dependencies[step.key] = .started }
        return result
    }

    private func step(
        _ number: Int, of service: StackService, _ taker: inout SettingTaker
    ) throws(ComposeError) -> StackService {
        let key = "\(self.key)-init-\(number)"
        guard project["services"]?.fields?[key] == nil else {
            throw ComposeError(
                "\(taker.path): the file has a service \(key) already, as this step is called", at: taker.place)
        }
        guard let parent = service.spec.taskTemplate.containerSpec else {
            throw ComposeError("\(taker.path): the service has no container", at: taker.place)
        }
        let image = taker.text("image")
        // What it mounts is the same, and so are its secrets and configs.
        var container = ContainerSpec(image: image ?? parent.image, args: taker.list("command"))
        let added = (taker.take("environment")?.fields?.entries ?? []).map { ($0.key, $0.value.text ?? "") }
        let names = Set(added.map(\.0))
        let kept = (parent.env ?? []).filter { !names.contains(String($0.cut(byte: "=").before)) }
        let environment = (kept + added.map { "\($0.0)=\($0.1)" }).sorted()
        container.env = environment.isEmpty ? nil : environment
        container.labels = self.names.labels(nil)
        container.user = taker.text("user") ?? (image == nil ? parent.user : nil)
        container.dir = taker.text("working_dir") ?? parent.dir
        (container.mounts, container.secrets, container.configs) = (parent.mounts, parent.secrets, parent.configs)
        container.healthcheck = HealthCheck.none
        if try taker.flag("privileged") == true {
            var options = HostOptions()
            options.isPrivileged = true
            container.hostOptions = options
        }
        var labels = self.names.labels([
            Label.initOf.name: service.spec.name ?? "", Label.initOrder.name: "\(number)",
            Stack.imageLabel: container.image,
        ])
        // A step belongs to the team of its service, and may be the first to create its volumes.
        let inherited = (service.spec.labels ?? [:]).filter { !Self.settingPrefixes.contains(where: $0.key.hasPrefix) }
        labels.merge(inherited) { own, _ in own }
        labels.merge(service.spec.isolation.labels) { own, _ in own }
        if try taker.flag("per_replica") != true { labels[Label.initOnce.name] = "true" }
        var task = TaskSpec(containerSpec: container)
        task.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none, maxAttempts: 0)
        var result = StackService(
            key: key, place: taker.place,
            spec: ServiceSpec(
                name: try self.names.checked(key, at: taker.place), labels: labels, taskTemplate: task,
                mode: .replicated(1), endpointSpec: EndpointSpec(mode: .vip)))
        result.dependencies = service.dependencies
        result.optionalDependencies = service.optionalDependencies
        result.build = image == nil ? service.build : nil
        return result
    }
}

extension Stack {
    /// Has services that belong to others by their labels deployed in the right order: what runs before another one first, what runs
    /// beside it after it.
    static func order(membersAmong services: inout [StackService]) {
        let keys = Dictionary(services.map { ($0.spec.name ?? "", $0.key) }) { first, _ in first }
        for index in services.indices {
            let service = services[index]
            guard let member = service.spec.group,
                let main = member.mainNames(service.spec.labels).compactMap({ keys[$0] }).first,
                let place = services.firstIndex(where: { $0.key == main }), place != index
            else { continue }
            if member.role == .beside {
                services[index].dependencies[main] = service.dependencies[main] ?? .started
            } else {
                // It completes with each task of the main service, not before there is one.
                services[index].dependencies[main] = nil
                services[place].dependencies[service.key] = .started
            }
        }
    }
}
