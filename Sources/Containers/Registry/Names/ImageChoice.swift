import HTTP
import Images
import Model
import Platform

/// Decides which image the name in a service means: one that was built, loaded or pushed in the cluster (a "build"), or that of its
/// registry. Pure.
struct ImageChoice {
    /// The image of a service, and what its user should know.
    struct Outcome: Equatable {
        var digest: String?
        var warning: String?
        /// Whether the registry was away or limited the requests, and may have another image than this.
        var isUnresolved = false
    }

    /// As nodes list it.
    let name: String
    /// The image of that name on the manager that was asked.
    var own: HeldImage?
    /// The images of that name on all nodes, the newest first.
    var named: [ClusterImage] = []
    /// The images of `current` and `others`, as far as a connected node has them.
    var running: [ClusterImage] = []
    /// The newest build of the name, if the node that made it is not connected.
    var absent: NewestBuild?
    /// The digest that the deployed service has had so far.
    var current: String?
    /// The digests of other services with this image name, the last updated first.
    var others: [String] = []
    /// Whether the service's stack builds the image.
    var isBuiltByStack = false
    /// Whether a stack builds the image for another service.
    var isBuiltForOthers = false
    /// Whether the client has just built `own` for this deployment. It then wins whatever the clocks of other nodes say.
    var isJustBuilt = false
    /// Whether the update is forced, which users do to restart a service.
    var isForced = false
    /// Whether a staging stack has built `current`. A promotion does not move the name, which still stands for an older build.
    var isStagingBuild = false

    /// The newest build. Nil if there is none, or if this manager has pulled the name since and so means the registry's image.
    private var build: String? {
        let reported = named.first { $0.isMade(as: name) }
        // The leader may not have heard of this manager's image yet.
        guard let own, own.taggedAt?[name] ?? own.storedAt >= reported?.namedAt ?? .zero else {
            return reported?.digest
        }
        if own.namedAt(name) != nil { return own.digest }
        return own.digest == reported?.digest || isBuiltByStack && runsBuild ? reported?.digest : nil
    }

    private var runsBuild: Bool { images(current).contains { $0.isMade(as: name) } }

    /// The digest of the registry's image, if a service runs it or a node has it under this name.
    private var pulled: String? {
        (([current].compactMap { $0 } + others) + named.map(\.digest)).first { digest in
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
        if isJustBuilt, let own { return Outcome(digest: own.digest) }
        if isStagingBuild, let current { return Outcome(digest: current) }
        // The builds for single architectures have the name, and none of them may replace the image that joins them.
        if isBuiltByStack, let parts = running.first(where: { $0.digest == current })?.parts,
            build.map(parts.contains) ?? true
        {
            return Outcome(digest: current)
        }
        // A stack's last build counts as the registry's image once it was pushed there. An earlier build must not replace it.
        let meansBuild = runsBuild || isBuiltByStack && named.first?.isPulled(as: name) != true
        // For all other services the registry is asked, so that one team's build does not hide its image from another team.
        guard let build, meansBuild || images(build).contains(where: { $0.isPushed == true }) else { return nil }
        return outcome(build, isBuild: true)
    }

    /// The build that counts if the registry provides no image; nil if the cluster has the registry's image.
    var buildAfterRegistry: String? { pulled == nil ? build : nil }

    /// The build that counts even if the registry has the name: one that was made by hand, under a name that the cluster has never pulled.
    /// A stranger who owns that name at the registry must not replace it.
    var handBuild: String? { isBuiltByStack || isBuiltForOthers ? nil : buildAfterRegistry }

    /// Refuses to give a new service an older build than one whose node is down.
    ///
    /// - Throws: `HTTPError` 409.
    func refuseOlderBuild(_ chosen: String?) throws {
        guard let absent, let chosen, chosen == build, chosen != absent.digest, current == nil, !isJustBuilt,
            ([own?.namedAt(name)] + named.map(\.namedAt)).allSatisfy({ $0 ?? .zero < absent.namedAt })
        else { return }
        throw HTTPError(
            .conflict,
            "the newest \(name) is on \(absent.hostname), which is not connected. Start that node, or build or load the "
                + "image again. To run the older one, use \(name)@\(chosen)")
    }

    /// Advice for users who meant the build.
    private func advice(insteadOf digest: String) -> String? {
        guard let build, build != digest else { return nil }
        return "To run the image that a node has built or loaded under that name, use \(name)@\(build)"
    }

    /// The choice once the registry has named its image.
    func registryHas(_ digest: String) -> Outcome {
        if let build = handBuild, build != digest {
            return Outcome(
                digest: build,
                warning:
                    "The service gets the \(name) that a node has built or loaded. To run the image that its registry has "
                    + "under that name, use \(name)@\(digest)")
        }
        var outcome = outcome(digest, isBuild: false)
        if outcome.warning == nil, let advice = advice(insteadOf: digest) {
            outcome.warning = "\(name) is taken from its registry. \(advice)"
        }
        return outcome
    }

    /// The choice if the registry has named no image, or with `isDownload` refuses to send it.
    func registryFails(_ error: any Error, isDownload: Bool = false) -> Outcome {
        if let build = buildAfterRegistry {
            var outcome = outcome(build, isBuild: true)
            // A refusal or a missing network is normal for a build. A slow or busy registry may well have the name.
            if error is SilentRegistries.Timeout || (error as? ImageError)?.isRegistryBusy == true,
                outcome.warning == nil
            {
                outcome.warning = "\(error), so the \(name) that was built or loaded on a node is used"
            }
            return outcome
        }
        let isTemporary =
            error is SilentRegistries.Timeout || [.unavailable, .interrupted].contains((error as? ImageError)?.code)
        // A restart or an outage must not go back to an image that this manager pulled long ago.
        let preferred = build != nil ? pulled : isForced || isTemporary ? current ?? own?.digest : own?.digest
        let known = [preferred, current, named.first?.digest, others.first]
        guard let digest = known.compactMap({ $0 }).first else {
            return Outcome(
                warning:
                    WarningStart.missingImage
                    + "\(name), and its registry does not provide it: \(error). If it exists on another "
                    + "machine, load it on any node with 'clusterctl image load'", isUnresolved: isTemporary)
        }
        let failure = isDownload ? "does not send the" : "did not say whether there is a"
        return Outcome(
            digest: digest,
            warning:
                "The registry \(failure) newer \(name), so the one that the cluster already has is used: "
                + "\(error)" + (advice(insteadOf: digest).map { ". \($0)" } ?? ""), isUnresolved: isTemporary)
    }

    /// Warns where the new image may be another one than the user expects.
    private func outcome(_ digest: String, isBuild: Bool) -> Outcome {
        guard current != digest else { return Outcome(digest: digest) }
        var warning: String?
        if isBuild, let own, own.namedAt(name) != nil, own.digest != digest {
            warning =
                "The cluster has a newer \(name) than this manager, and the service gets the newer one. To run this "
                + "manager's, use \(name)@\(own.digest)"
        }
        guard let former = current else { return Outcome(digest: digest, warning: warning) }
        let source = isBuild ? "one that was built or loaded on a node" : "that of its registry"
        if images(former).isEmpty {
            if !isBuild || own?.digest != digest {
                warning = "No connected node has the \(name) that the service has run so far. It now gets \(source)"
            }
        } else if isBuild ? pulled == former && !isBuiltByStack : runsBuild {
            let before = isBuild ? "the \(name) of its registry" : "a \(name) that was built or loaded on a node"
            warning = "The service has run \(before) so far. It now gets \(source)"
        }
        return Outcome(digest: digest, warning: warning)
    }
}
