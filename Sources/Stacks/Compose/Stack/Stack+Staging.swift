package import Model
import Platform
import RouteLabels

/// The isolation of a staging stack. The managers check it in `StagingRules`.
extension Stack {
    /// Makes the stack a staging stack. It is isolated like a preview with data, but keeps its scheduled jobs and its own connections.
    ///
    /// - Parameters:
    ///   - running: the services of production, whose protections its routes get unless `staging` has one.
    ///   - connections: the stack's own.
    ///   - projectPaths: the sources of further mounts that the files name by relative paths.
    /// - Throws: `ComposeError` for a setting that cannot be separated from production.
    package mutating func isolate(
        as staging: StackSettings.Staging, _ proxy: ProxySettings, running: [ServiceSpec] = [],
        connections: [StackConnection] = [], projectPaths: [String] = []
    ) throws(ComposeError) {
        production = staging.production
        if let connection = connections.first, !staging.allowsOutbound {
            throw ComposeError(
                "\(name) is connected to \(connection.provider), whose network gives it outbound access. Run 'clusterctl staging "
                    + "configure \(name) --outbound allow', or 'clusterctl app disconnect \(connection.provider) \(name)'",
                at: nil)
        }
        let (before, open) = (services.map(\.spec), Set(networks.filter { !$0.isInternal }.map(\.name)))
        let joined = networks.filter { network in connections.contains { $0.network == network.name } }
        let isJoined = { (attachment: NetworkAttachmentConfig) in joined.contains { $0.name == attachment.target } }
        networks.removeAll(where: joined.contains)
        for index in services.indices { services[index].spec.taskTemplate.networks?.removeAll(where: isJoined) }
        try isolate(
            on: staging.host, proxy, staging.options, parent: running, hasData: staging.hasData,
            projectPaths: projectPaths)
        closeWaysOut()
        networks += joined
        for (index, spec) in before.enumerated() {
            services[index].spec.taskTemplate.networks? += spec.attachedNetworks.filter(isJoined)
            guard staging.allowsOutbound, !staging.isRefreshing, !spec.hasNoNetwork,
                spec.attachedNetworks.contains(where: { open.contains($0.target) })
            else { continue }
            allowOutbound(forServiceAt: index, dns: spec.taskTemplate.containerSpec?.dnsConfig)
        }
        if staging.isRefreshing { holdBack() }
    }

    /// Networks cannot be changed, so outbound access is a further network that comes and goes.
    private mutating func allowOutbound(forServiceAt index: Int, dns: DNSConfig?) {
        var network = StackNetwork(name: "\(name)_martlet-outbound")
        network.labels = [Self.nameLabel: name]
        if !networks.contains(network) { networks.append(network) }
        services[index].spec.taskTemplate.networks?.append(NetworkAttachmentConfig(target: network.name))
        services[index].spec.taskTemplate.containerSpec?.dnsConfig = dns
    }

    /// Leaves out the routes and stops the scheduled jobs, for data that is not anonymized yet.
    private mutating func holdBack() {
        for index in services.indices {
            services[index].spec.labels = services[index].spec.labels?.filter { !RouteLabels.isLabel($0.key) }
            if services[index].spec.labels?[Label.schedule.name] != nil { services[index].spec.isStopped = true }
        }
        omissions.append(
            Omission(
                "the routes and schedules of \(name), because the refresh of its data has not succeeded",
                remedy: "Run 'clusterctl staging refresh \(name)'"))
    }
}
