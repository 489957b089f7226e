import APIClient
import DockerAPI
import Model
import Platform

extension ServiceSpec {
    /// The spec of a service that runs one held task with these settings, and that no request reaches.
    func forOneTimeCommand(suffix: String) throws(Failure) -> ServiceSpec {
        if let group {
            throw Failure(
                "\(name ?? "") runs with the tasks of \(group.service)", hint: "Run the command in that service.")
        }
        var task = taskTemplate
        task.networks = attachedNetworks.map { NetworkAttachmentConfig(target: $0.target) }
        task.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none)
        if var container = task.containerSpec {
            container.healthcheck = HealthCheck.none
            (container.postStart, container.preStop) = (nil, nil)
            for index in (container.mounts ?? []).indices {
                let source = container.mounts?[index].source
                container.mounts?[index].source = source?.replacing("{{.Service.Name}}", with: name ?? "")
            }
            task.containerSpec = container
        }
        var spec = ServiceSpec(name: "\((name ?? "").prefix(50))-run-\(suffix)", labels: labels, taskTemplate: task)
        spec.isolate(as: .command)
        spec.labels?[Label.command.name] = LifetimeLabel.held
        spec.labels?[Label.commandService.name] = name
        return spec
    }
}

extension ContainerSpec {
    /// Applies the command and the options of `stack run`.
    mutating func setCommand(_ arguments: Arguments, hasTerminal: Bool) throws {
        if let entrypoint = arguments.value("entrypoint") { (command, args) = ([entrypoint], nil) }
        if !arguments.trailing.isEmpty { args = arguments.trailing }
        let added = try ContainerArguments.environment(files: [], arguments.values("env"))
        let names = Set(added.map { $0.cut(byte: "=").before })
        env = (env ?? []).filter { !names.contains($0.cut(byte: "=").before) } + added
        user = arguments.value("user") ?? user
        dir = arguments.value("workdir") ?? dir
        (tty, openStdin) = (hasTerminal, true)
    }
}
