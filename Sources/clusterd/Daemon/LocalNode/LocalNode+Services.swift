import Agent
import DNS
import Discovery
import Engine
import Model
import Platform

/// Services of the node outside of containers: it checks the services that are registered here, and answers DNS queries
/// for all. This needs no cluster.
extension LocalNode {
    /// Takes up what was registered here, and begins to answer queries. What fails leaves the node without it.
    nonisolated func startServices() async {
        do {
            var settings = LocalServicesSettings(
                allowsScripts: configuration.allowsScriptChecks, datacenter: configuration.names.datacenter,
                dnsAddress: configuration.servesNames ? "\(configuration.names.address)" : nil,
                servers: { [discovery] in await discovery.managerIDs })
            if let port = configuration.listenAddress.port { settings.clusterPort = port }
            settings.leader = { [discovery] in await discovery.worker.reach?.leader() }
            settings.isTaskHealthy = { [containers = agent.engine.containers] taskID in
                let record = try? await containers.record(Worker.containerID(taskID))
                return record?.isAlive == true && record?.health?.status != .unhealthy
            }
            let runner = NodeCheckRunner(containers: agent.engine.containers)
            settings.sandboxes = runner
            let services = try await runOnThread(named: "services") { [configuration, discovery, settings] in
                try LocalServices(
                    directory: configuration.dataDirectory + "/services", node: { discovery.ownNode },
                    catalog: discovery.catalog, writer: discovery.writer, runner: runner, loop: discovery.loop,
                    settings: settings)
            }
            // Lives as long as the process.
            let checks = Task { [containers = agent.engine.containers, loop = discovery.loop] in
                async let registrar: Void = ContainerRegistrar(containers: containers, services: services, loop: loop)
                    .run()
                await services.run()
                await registrar
            }
            discovery.changeWay { ($0.services, $0.checks) = (services, checks) }
        } catch {
            Logger("services").error("cannot read the services that are registered at this node", ["error": "\(error)"])
        }
        guard configuration.servesNames else {
            try? ServiceDomain.publish(nil, in: configuration.runDirectory)
            return
        }
        let directory = CatalogDirectory(
            catalog: discovery.catalog, datacenter: configuration.names.datacenter,
            isOpen: { [discovery] in discovery.isOpen }, time: time, node: discovery.name,
            expectsCatalog: { [discovery] in discovery.delay != nil || discovery.worker.reach != nil })
        await names.start(
            configuration.names, directory, runDirectory: configuration.runDirectory, loop: discovery.loop)
    }
}
