import Model
import Platform

/// Decides which image the name in a service means: one that was built, loaded or pushed in the cluster (a "build"), or that of its
/// registry. Pure.
struct ImageChoice {
    /// A service that names the image.
    struct User {
        var digest: String?
        /// Whether its stack builds the image.
        var isBuilt = false
    }

    /// The image of a service, and what its user should know.
    struct Outcome: Equatable {
        var digest: String?
        var warning: String?
    }

    /// As nodes list it.
    let name: String
    /// The image of that name on the manager that was asked.
    var own: HeldImage?
    /// The images of that name on all nodes, the newest first.
    var named: [ClusterImage] = []
    /// The images that `service` and `others` run, as far as a connected node has them.
    var running: [ClusterImage] = []
    /// The service that is deployed, with the digest that it has had so far.
    var service = User()
    var others: [User] = []
    /// Whether the update is forced, which users do to restart a service.
    var isForced = false

    /// The build that the name would mean.
    private var build: String? {
        if let own, own.namedAt(name) != nil { return own.digest }
        // A manager that has pulled the name means the registry's image by it.
        let anyCounts = own == nil || service.isBuilt && runsBuild
        return named.first { $0.isMade(as: name) && (anyCounts || $0.digest == own?.digest) }?.digest
    }

    private var runsBuild: Bool { images(service.digest).contains { $0.isMade(as: name) } }

    /// The digest of the registry's image, if a service runs it.
    private var pulled: String? {
        ([service] + others).compactMap(\.digest).first { digest in
            let images = images(digest)
            return images.contains { $0.isPulled(as: name) } && !images.contains { $0.isMade(as: name) }
        }
    }

    private func images(_ digest: String?) -> [ClusterImage] {
        digest.map { digest in (named + running).filter { $0.has(digest: digest) } } ?? []
    }

    /// Whether a node has an image of the name, in case the registry does not answer.
    var hasFallback: Bool { own != nil || !named.isEmpty }

    /// The choice if it does not depend on the registry; nil if the registry must be asked.
    var withoutRegistry: Outcome? {
        guard let build else { return nil }
        let ownTime = own?.namedAt(name)
        if let ownTime, build != service.digest, let time = images(service.digest).first?.namedAt, ownTime < time {
            let older = "This manager's \(name) is older than the image that the service runs"
            return isForced
                ? Outcome(digest: service.digest, warning: "\(older), which therefore stays")
                : Outcome(digest: build, warning: "\(older), and replaces it")
        }
        if !service.isBuilt, !runsBuild, images(build).first?.isPushed != true {
            // One team's build must not hide the registry's image from another team.
            if others.contains(where: \.isBuilt) || ownTime == nil && pulled != nil { return nil }
        }
        return outcome(build, isBuild: true)
    }

    /// The build that counts if the registry provides no image; nil if services are known to mean the registry's.
    var buildAfterRegistry: String? { pulled == nil ? build : nil }

    /// The choice once the registry has named its image.
    func registryHas(_ digest: String) -> Outcome {
        var outcome = outcome(digest, isBuild: false)
        if outcome.warning == nil, let build, build != digest {
            outcome.warning =
                "\(name) is taken from its registry. To run the image that a node has built or loaded under that name, use "
                + "\(name)@\(build)"
        }
        return outcome
    }

    /// The choice if the registry has named no image.
    ///
    /// - Parameter isAnswer: whether it has answered that there is none, or none for this user.
    func registryFails(_ error: any Error, isAnswer: Bool) -> Outcome {
        if isAnswer, let build = buildAfterRegistry { return outcome(build, isBuild: true) }
        // A restart must not go back to an image that this manager pulled long ago.
        let preferred = build != nil ? pulled ?? build : isForced ? service.digest ?? own?.digest : own?.digest
        let known = [preferred, service.digest, named.first?.digest] + others.map(\.digest)
        guard let digest = known.compactMap({ $0 }).first else {
            return Outcome(
                warning:
                    "No node has the image \(name), and its registry does not provide it: \(error). If it exists on another "
                    + "machine, load it on any node with 'clusterctl image load'")
        }
        return Outcome(
            digest: digest,
            warning:
                "The registry did not say whether there is a newer \(name), so the one that the cluster already has is used: "
                + "\(error)")
    }

    /// Warns where the new image may be unrelated to the one that the service runs.
    private func outcome(_ digest: String, isBuild: Bool) -> Outcome {
        guard let former = service.digest, former != digest else { return Outcome(digest: digest) }
        let source = isBuild ? "one that was built or loaded on a node" : "that of its registry"
        var warning: String?
        if images(former).isEmpty {
            if !isBuild || own?.digest != digest {
                warning = "No connected node has the \(name) that the service has run so far. It now gets \(source)"
            }
        } else if isBuild ? pulled == former && !service.isBuilt : runsBuild {
            let before = isBuild ? "the \(name) of its registry" : "a \(name) that was built or loaded on a node"
            warning = "The service has run \(before) so far. It now gets \(source)"
        }
        return Outcome(digest: digest, warning: warning)
    }
}
