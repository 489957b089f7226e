import APIClient
package import Access
import DockerAPI
package import Model
package import Planning
import Platform
import Store

/// Objects that a service lets its containers reach, compared with its writer's rights. Whoever writes a service can
/// read what is in its containers. So the writer needs the right to read the secrets, configs and networks, and `admin`
/// where the containers reach their node. `TeamVolumes` decides whose volumes they may mount.
package struct ServiceReach: Sendable {
    package let view: AccessView
    /// True for the spec of an existing service or task, which has joined its networks already.
    package var isStored = false

    package init(view: AccessView, isStored: Bool = false) {
        (self.view, self.isStored) = (view, isStored)
    }

    /// - Parameter former: what it was; a change that leaves the containers as they are needs nothing for what they have already.
    /// - Throws: `Refusal` for what the caller may not read, in the words for what is not there.
    package func check(_ spec: ServiceSpec, from former: ServiceSpec? = nil) throws {
        guard !view.isWhole else { return }
        let container = spec.taskTemplate.containerSpec
        let unchanged = spec.hasSameContainers(as: former) ? former : nil
        let known = Set(unchanged?.attachedNetworks.map(\.target) ?? [])
        for config in spec.attachedNetworks where !NetworkAttachmentConfig.predefined.contains(config.target) {
            let network = try view.snapshot.find(Network.self, config.target, kind: "network")
            if network.isDefault == true {
                // An administrator who has put the service there has accepted those who may change it.
                let isThere = isStored || former?.attachedNetworks.contains { $0.target == network.id } == true
                guard isThere || view.isAdministrator else {
                    throw Refusal(
                        .forbidden,
                        "Permission denied: only administrators may put a service on the network \(network.networkName). "
                            + "Create another one with 'clusterctl network create'")
                }
                continue
            }
            if view.shows(network) { continue }
            if view.mayAttach(spec, toGranted: network) {
                if !isStored { try view.checkNames(of: spec, after: former, onGranted: network) }
            } else if !known.contains(network.id) {
                throw Refusal(.notFound, "network \(config.target) not found", reason: .noSuchNetwork)
            }
        }
        if unchanged == nil, let container {
            try check(Secret.self, container.secrets ?? [])
            try check(Config.self, container.configs ?? [])
            // The spec of a task has these labels on its container.
            for labels in [spec.labels, container.labels] { try checkDiscoveryGrants(in: labels) }
        }
        if !isStored, let limit = view.imageLimit {
            let images = { (spec: ServiceSpec?) in
                spec.map { [$0.pinnedImage.name] + $0.taskTemplate.mountedImages } ?? []
            }
            let present = images(former).map { PinnedImage($0).familiarName }
            for image in images(spec) where !present.contains(PinnedImage(image).familiarName) {
                try limit.checkUse(of: image)
            }
        }
        let given = unchanged.map { reach(of: $0) } ?? []
        if let added = reach(of: spec).first(where: { !given.contains($0) }) {
            try view.check(.admin, .service, with: spec.labels, for: added.description)
        }
    }

    /// The ways to their node that the tasks will have, with the volumes and the main service as they are now.
    private func reach(of spec: ServiceSpec) -> [NodeReach] {
        // For a token with labels, `TeamVolumes` and the node check the names that placeholders really give.
        var result = outline(of: spec, guessesNames: view.policy?.allows(.write, .service) == true)
        result.requiredIsolation = view.policy?.require ?? Isolation()
        if spec.isolation.userNamespace == "host",
            view.snapshot.presentNodes.contains(where: { $0.description.isolation?.requiresUserNamespace == true })
        {
            result.requiredIsolation.userNamespace = "auto"
        }
        // Each of the names counts: when one service is removed, the next one becomes the main service.
        let mains = (spec.group?.mainNames(spec.labels) ?? []).flatMap { view.snapshot.named(Service.self, $0) }
        result.joined = mains.flatMap { outline(of: $0.spec, guessesNames: true).reach }
        return result.reach
    }

    /// - Parameter guessesNames: whether a volume name with placeholders counts as every volume that it may stand for.
    package func outline(of spec: ServiceSpec, guessesNames: Bool) -> ContainerOutline {
        ContainerOutline(of: spec) { hasDriverOptions($0, guessesNames: guessesNames) }
    }

    /// Whether a name may mean a volume that some node has with options of the local driver.
    private func hasDriverOptions(_ name: String, guessesNames: Bool) -> Bool {
        // Placeholders can stand for any text.
        let (start, placeholders) = name.cut(bytes: "{{")
        let records =
            placeholders == nil || !guessesNames
            ? view.snapshot.volumes(named: name)
            : view.snapshot.all(ClusterVolume.self).filter { $0.volume.name.hasPrefix(bytes: String(start)) }
        return records.contains { $0.volume.mounting != nil && $0.volume.driver == "local" }
    }

    private func checkDiscoveryGrants(in labels: [String: String]?) throws {
        let refused: AccessPolicy.Rule? = DiscoveryLabel.rules(in: labels).first { rule in
            view.policy?.includes(rule) == false
                && !AccessPolicy(rules: view.stackKeyRules(for: rule.key ?? rule.prefix)).includes(rule)
        }
        guard let rule = refused else { return }
        let name = rule.key ?? "\(rule.prefix ?? "")*"
        throw Refusal(
            .forbidden,
            "Permission denied: \(view.caller) lacks \(rule.access.rawValue) permission on "
                + "\(rule.kind.rawValue) '\(name.prefix(200))', which a label \(Label.discovery).* grants to "
                + "the service. Remove it, or ask an administrator to deploy"
        )
    }

    private func check<Kind>(_ type: FileObject<Kind>.Type, _ references: [FileReference]) throws {
        for reference in references {
            // Of what is not there the validation says so.
            guard let object = reference.id.flatMap({ view.snapshot.get(type, $0) }), !view.shows(object) else {
                continue
            }
            throw ServiceValidation.invalid("\(type.kind) not found: \(reference.name ?? "")")
        }
    }
}

extension ServiceSpec {
    /// Whether both specs give the same containers, and run the same commands in them. Mounts and variables may depend on any label.
    func hasSameContainers(as other: ServiceSpec?) -> Bool {
        let container = taskTemplate.containerSpec
        guard let other, other.taskTemplate.containerSpec == container, other.isolation == isolation else {
            return false
        }
        if labels == other.labels { return true }
        let commands = [labels, other.labels].map { labels in
            (labels ?? [:]).filter { Label.declaration(of: $0.key)?.powers.contains(.runsCommand) == true }
        }
        return commands[0] == commands[1] && container?.mounts?.contains { $0.uses(".Service.Labels") } != true
            && container?.env?.contains { $0.cut(bytes: ".Service.Labels").after != nil } != true
    }
}
