package import Model
import Platform
import Store

/// Questions about CSI volumes and their plugins.
extension Snapshot {
    package func csiVolumes(claimedBy nodeID: String) -> [CSIVolume] {
        indexed(CSIVolume.self, by: VolumeIndex.node, nodeID)
    }

    /// The nodes that are ready and run a plugin of this name, sorted.
    package func nodes(withPlugin name: String) -> [(nodeID: String, plugin: CSINode.Plugin)] {
        all(CSINode.self).filter { read(Node.self, $0.id, \.status.state) == .ready }.flatMap { node in
            node.plugins.filter { $0.name == name }.map { (node.id, $0) }
        }
    }

    /// The controllers that may take the calls for a volume, the most suitable first.
    ///
    /// A plugin for local disks has a controller on each node, which knows only that node's volumes and reports any other as deleted. So
    /// a controller must be in the volume's topology, unless it is a replicated service of its own or its node has no topology.
    package func controllers(for volume: CSIVolume) -> [(nodeID: String, plugin: CSINode.Plugin)] {
        let plugins = nodes(withPlugin: volume.plugin)
        let required = volume.info?.topology ?? volume.spec.accessibility?.requisite ?? []
        let preferred = volume.info?.topology ?? volume.spec.accessibility?.preferred ?? []
        let isCentral = contains(
            Service.self,
            where: {
                $0.spec.labels?[Label.csiPlugin.name] == volume.plugin
                    && $0.spec.labels?[Label.csiType.name] == "controller"
                    && !$0.spec.isGlobal
            })
        var ranked: [(rank: Int, nodeID: String, plugin: CSINode.Plugin)] = []
        for (nodeID, plugin) in plugins where plugin.isController {
            // Nil until the part that mounts volumes has answered on that node.
            let topology = plugins.first { $0.nodeID == nodeID && $0.plugin.nodeID != nil }?.plugin.topology
            let isInside = topology.map { own in own.isEmpty || required.contains { $0.contains(own) } } ?? false
            guard required.isEmpty || isInside || isCentral && plugin.nodeID == nil else { continue }
            let rank = preferred.firstIndex { $0.contains(topology ?? [:]) } ?? preferred.count
            ranked.append((rank, nodeID, plugin))
        }
        return ranked.sorted { ($0.rank, $0.nodeID) < ($1.rank, $1.nodeID) }.map { ($0.nodeID, $0.plugin) }
    }

    package func hasService(ofPlugin name: String) -> Bool {
        !all(Service.self, where: { $0.spec.labels?[Label.csiPlugin.name] == name }).isEmpty
    }

    /// A secret by its ID or its whole name.
    package func secret(for reference: CSIVolumeSpec.SecretReference) -> Secret? {
        self.get(Secret.self, reference.secret) ?? named(Secret.self, reference.secret).first
    }

    /// The volume with its secrets. A secret that was removed is left out, and the plugin says what it lacks.
    package func order(for volume: CSIVolume) -> CSIOrder {
        var secrets: [String: String] = [:]
        for reference in volume.spec.secrets ?? [] {
            secrets[reference.key] = secret(for: reference)?.spec.data.map { String(decoding: $0.bytes, as: UTF8.self) }
        }
        return CSIOrder(volume, secrets: secrets)
    }

    /// The volumes that a node claims, each with that claim and with those of its tasks that are still to run.
    package func csiOrders(for nodeID: String) -> [CSIOrder] {
        csiVolumes(claimedBy: nodeID).map { volume in
            var volume = volume
            volume.claims = volume.claims.filter { $0.nodeID == nodeID }
            let tasks = volume.claims[0].tasks.filter {
                read(ClusterTask.self, $0.key, \.desiredState) ?? .remove <= .running
            }
            volume.claims[0].tasks = tasks
            return order(for: volume)
        }
    }

    /// Whether the service is a plugin that a node still needs to unmount volumes.
    func isNeededToUnmount(_ service: Service, on nodeID: String) -> Bool {
        guard let plugin = service.spec.labels?[Label.csiPlugin.name],
            service.spec.labels?[Label.csiType.name] != "controller"
        else { return false }
        return csiVolumes(claimedBy: nodeID).contains { $0.plugin == plugin }
    }

    /// Whether a task on another node can get the task's CSI volumes only after it has stopped.
    func needsDetaching(_ task: ClusterTask) -> Bool {
        task.csiUses.contains { name, writes in
            guard let spec = named(CSIVolume.self, name).first?.spec else { return true }
            return spec.scope == .single || spec.sharing == .oneTask || spec.sharing == .oneWriter && writes
        }
    }
}

extension ClusterTask {
    /// Whether it writes to each of its CSI volumes, by name. Placeholders are filled in.
    var csiUses: [String: Bool] {
        let placeholders = TaskPlaceholders(self, nodeID: nodeID ?? "", node: nil)
        let uses = spec.clusterMounts.map { ((try? placeholders.expand($0.source ?? "")) ?? "", $0.readOnly != true) }
        return Dictionary(uses) { $0 || $1 }
    }
}

extension CSIVolume {
    /// Why a claim of a node that is down stays, and what to do.
    package func advice(onLostNodeOf claim: Claim) -> String {
        "\(claim.hostname) is down, and may still write to it. Bring it back, or turn it off and run "
            + "'clusterctl volume detach \(volumeName) \(claim.hostname)'"
    }
}
