package import APIClient
package import Compose
import DockerAPI
package import HTTP
package import Model
import Platform

/// A resolved stack and the choices of its deployment: the body of `POST /cluster/stacks/NAME/releases`, and what a release stores.
///
/// It describes a result and no steps. So any leader can go on with it, from whatever an earlier one has left.
package struct ReleaseSpec: Codable, Sendable {
    /// The image of one service.
    package struct Image: Codable, Sendable, Hashable {
        /// With its digest, once that is known.
        package var name: String
        /// The image that the service had before.
        package var former: String?
        /// Whether the manager that is asked has to find the digest, and fetch the image.
        package var needsLookup = false
        /// Whether the service is to get the newest image of this name, although the files still name the same one.
        var isRefreshed = false
        /// Whether the deployment has built it.
        package var isBuilt = false

        package var digest: String? { PinnedImage(name).digest }
        /// Whether the service has run without a digest so far, and now gets one.
        package var gainsDigest: Bool { digest != nil && former.map { PinnedImage($0).digest == nil } == true }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case former = "Former"
            case needsLookup = "NeedsLookup"
            case isRefreshed = "Refreshed"
            case isBuilt = "Built"
        }
    }

    /// The stack as it was when a deployment began. The leader refuses the release if it has changed since.
    package struct Basis: Codable, Sendable, Equatable {
        /// The version of its settings; 0 without any.
        let settings: UInt64
        /// The number of its newest release; 0 without any.
        let release: Int

        package init(_ settings: StackSettings?, newest: StackRelease?) {
            self.settings = settings?.version.index ?? 0
            release = newest?.number ?? 0
        }

        enum CodingKeys: String, CodingKey {
            case settings = "Settings"
            case release = "Release"
        }
    }

    /// Marks a release that the leader has made for `martlet.image.update`.
    package struct AutomaticUpdate: Codable, Sendable {
        /// Whether the data returns too if the release fails.
        package let restoresData: Bool

        enum CodingKeys: String, CodingKey { case restoresData = "RestoresData" }
    }

    package enum Limits {
        /// Of a request, which holds the data of secrets and configs.
        package static let requestBytes = 64 << 20
        package static let services = 5_000
        static let portRanges = 1_000
        static let textBytes = 255
    }

    package var stack: Stack
    /// Whether services that the stack no longer has are removed.
    package var prunes: Bool
    /// The names of services that are neither created, changed nor removed.
    package var spared: [String] = []
    /// By the names of the services.
    package var images: [String: Image] = [:]
    /// Services whose tasks are replaced although nothing differs, with the `ForceUpdate` that each had before.
    package var reruns: [String: UInt64] = [:]
    /// The names of the services that differed when the release was made.
    package var changed: [String] = []
    /// `X-Registry-Auth` by the name of an image. The API never shows them.
    package var logins: [String: String] = [:]
    /// Nanoseconds for each wait; nil for the default.
    package var timeoutNanoseconds: Int64?
    /// The action that makes the release.
    package var reason: String = Self.deployReason
    package var source: StackRelease.Source?
    /// See `StackRelease.checkout`.
    package var checkout: String?
    package var basis: Basis?
    /// The Compose file of a release from a `ComposeText`, for later editing. Its variables and other files are not kept.
    package var compose: String?
    /// The template that the stack is installed from. A stored release with `keptSource` has only its summary.
    package var template: AppTemplate?
    /// The address or folder that the user has named for the template; nil for the cluster's templates.
    package var templateOrigin: String?
    /// The changes that users have made to the stack's source.
    package var override: StackOverride?
    /// The source, on its way to the managers.
    package var sourceContent: StackSource?
    /// The API never shows it.
    package var keptSource: KeptSource?
    /// The variables that the source and the override use.
    package var variableNames: [String]?
    /// Whether it keeps what users have changed by hand, and changes only what differs from the definition in force.
    package var keepsChanges: Bool?
    /// The definitions of the services to which it adds such changes or protections, by their names.
    var defined: [String: ServiceSpec]?
    package var automatic: AutomaticUpdate?
    /// Whether it has the source that is in force, so that it must run nothing that has failed. Neither it nor the next three are stored.
    package var isEdit = false
    /// The definitions before an edit, where its source has more services than the one in force.
    var formerDefinitions: [String: ServiceSpec] = [:]
    /// Whether it brings services back as they ran. A release that has failed halfway may have left a route with two of them.
    package var sharesRoutes = false
    /// The one-time services that a rollback or a restore writes without running them; otherwise empty. Only the
    /// leader sets it and the next two.
    package var restored: [String]?
    /// For a release that `keepsChanges`: the services that it changes as they were before, by their names.
    package var replacedSpecs: [String: ServiceSpec]?
    /// See `StackRelease.incomplete`.
    package var incomplete: Int?
    /// The ID of its own `--renew-anon-volumes`. The leader sets it.
    package var renewal: String?
    /// The services whose registry failed when it was asked for their digest; sorted.
    package var unresolved: [String]?
    /// The values of the variables that it has. The API never shows them.
    package var variableUse: VariableUse?
    /// Not stored. Without it, a leader of version 0.6.0 refuses the edit of a half-deployed stack.
    package var knowsBasis: Bool?
    /// The stored change of variables that it deploys. The API never shows it.
    package var variableUndo: VariableUndo?

    /// The release as the API shows it to those who may read the stack.
    package var shown: ReleaseSpec {
        var spec = self
        spec.logins = [:]
        spec.compose = nil
        spec.keptSource = nil
        spec.variableUse = nil
        spec.variableUndo = nil
        spec.replacedSpecs = nil
        // It may have the content of secrets.
        spec.override = nil
        return spec
    }

    /// Whether a service is new, or may get another image.
    package var changesImage: Bool {
        changed.compactMap { images[$0] }.contains { $0.name != $0.former || $0.isRefreshed || $0.isBuilt }
    }

    /// See `StackRelease.shortCommit`.
    package var shortCommit: String? { (source?.commit ?? checkout).map { StackRelease.abbreviated($0) } }

    package var timeout: Duration? { timeoutNanoseconds.map { .nanoseconds($0) } }

    package init(_ stack: Stack, prunes: Bool) {
        self.stack = stack
        self.prunes = prunes
        timeoutNanoseconds = stack.timeoutNanoseconds
    }

    /// Takes the images and the reruns from the changes that a client has worked out.
    ///
    /// - Parameters:
    ///   - built: the names of the images that the deployment has built.
    ///   - digests: of those of them whose digests are known, by their names.
    ///   - isRefreshed: see `Image.isRefreshed`.
    package mutating func note(
        _ changes: StackChanges, built: Set<String>, digests: [String: String] = [:],
        isRefreshed: (StackService) -> Bool
    ) {
        for service in changes.unchanged {
            images[service.name ?? ""] = Image(name: service.spec.pinnedImage.description)
        }
        for change in changes.services {
            let former = change.existing?.spec
            var image = change.spec.pinnedImage
            let known = image.digest == nil ? digests[image.familiarName] : nil
            if let known { image = PinnedImage(name: image.familiarName, digest: known) }
            images[change.service.name] = Image(
                name: image.description, former: former?.pinnedImage.description,
                needsLookup: known == nil && (image.digest == nil || image != former?.pinnedImage),
                isRefreshed: isRefreshed(change.service),
                isBuilt: change.spec.namesImage(among: built))
            if let former, former.taskTemplate.forceUpdate != change.spec.taskTemplate.forceUpdate {
                reruns[change.service.name] = former.taskTemplate.forceUpdate ?? 0
            }
        }
    }

    /// The changes that bring the cluster to this release.
    ///
    /// - Parameter written: the names of the services that this rollout has written. Their images are not looked up again.
    package func changes(from state: StackState, written: Set<String> = []) throws -> StackChanges {
        let present = state.services.byName
        var state = state
        let restored = Set(restored ?? [])
        // Restoring a failed service ends its attempts and its alerts, even if its definition is the same.
        let failing = restored.compactMap { present[$0] }.filter { $0.lacksTasks || $0.isPaused }
        state.failed = dueReruns(in: state).union(failing.filter { $0.isRestored != true }.map(\.id))
        return try StackChanges(stackToWrite, from: state, restartsDependents: false, restoring: restored) { service in
            guard let image = images[service.name], !written.contains(service.name) else { return false }
            guard let wanted = image.digest, let running = present[service.name]?.spec.pinnedImage.digest else {
                return image.isRefreshed
            }
            return wanted != running
        }.sparing(spared)
    }

    /// The IDs of the services among `reruns` whose tasks have not been replaced yet.
    package func dueReruns(in state: StackState) -> Set<String> {
        Set(state.services.filter { reruns[$0.name ?? ""] == $0.spec.taskTemplate.forceUpdate ?? 0 }.map(\.id))
    }

    /// The stack without the services that are spared.
    package var stackToWrite: Stack {
        var stack = stack
        let keys = Set(stack.services.filter { spared.contains($0.name) }.map(\.key))
        stack.services.removeAll { keys.contains($0.key) }
        for index in stack.services.indices { for key in keys { stack.services[index].dependencies[key] = nil } }
        return stack
    }

    /// Gives each image the login at its registry, in place of one that it has.
    package mutating func use(logins byRegistry: [String: String]) {
        for image in stack.services.map(\.spec.pinnedImage) {
            if let login = byRegistry[RegistryName.of(image: image.name)] { logins[image.familiarName] = login }
        }
    }

    /// The header with the author's login at the registry of a service's image; none without a login.
    package func login(for spec: ServiceSpec) -> HTTPHeaders {
        logins[spec.pinnedImage.familiarName].map { ["X-Registry-Auth": $0] } ?? HTTPHeaders()
    }

    /// The same for two releases with the same settings and images, wherever the files have these.
    package var digest: String {
        get throws {
            let parts = [
                try JSON.encode(stack.services.map(\.spec.withoutVolumeRequests)),
                try JSON.encode(stack.services.map(\.portRanges)),
                try JSON.encode(stack.networks), try JSON.encode(images.mapValues(\.name)),
            ]
            return Digest.hex(Digest.sha256(parts.flatMap(\.self)))
        }
    }

    /// Checks what a client has sent, before any work is done for it. The managers check each object when it is written.
    ///
    /// - Throws: `Failure` that says what is wrong.
    package func validate(as name: String) throws(Failure) {
        guard stack.name == name, Stack.isName(name) else {
            throw Failure("the release is not one of a stack with this name")
        }
        guard (1...Limits.services).contains(stack.services.count) else {
            throw Failure("a release must have from 1 to \(Limits.services) services")
        }
        let (names, keys) = (Set(stack.services.map { $0.name.lowercased() }), Set(stack.services.map(\.key)))
        guard names.count == stack.services.count, keys.count == names.count, !names.contains("") else {
            throw Failure("each service of a release needs a name of its own")
        }
        guard stack.services.allSatisfy({ $0.spec.stack == name }) else {
            throw Failure("each service of a release needs the label \(Stack.nameLabel)=\(name)")
        }
        guard override?.text.utf8.count ?? 0 <= StackOverride.limit else { throw Failure("the override is too large") }
        let ranges = stack.services.flatMap(\.portRanges)
        guard ranges.count <= Limits.portRanges, ranges.allSatisfy({ $0.published.upperBound <= UInt16.max }) else {
            throw Failure("a release can have up to \(Limits.portRanges) ranges of ports, each below 65536")
        }
        guard
            [reason, source?.commit, source?.branch, checkout].allSatisfy({ $0?.utf8.count ?? 0 <= Limits.textBytes })
        else {
            throw Failure("the reason, commit and branch of a release can each have up to \(Limits.textBytes) bytes")
        }
    }

    enum CodingKeys: String, CodingKey {
        case stack = "Stack"
        case prunes = "Prune"
        case spared = "Spared"
        case images = "Images"
        case reruns = "Reruns"
        case changed = "Changed"
        case logins = "Logins"
        case timeoutNanoseconds = "Timeout"
        case reason = "Reason"
        case source = "Source"
        case checkout = "Checkout"
        case basis = "Basis"
        case compose = "Compose"
        case template = "Template"
        case automatic = "Automatic"
        case templateOrigin = "TemplateOrigin"
        case override = "Override"
        case sourceContent = "SourceContent"
        case keptSource = "KeptSource"
        case variableNames = "VariableNames"
        case variableUse = "VariableUse"
        case knowsBasis = "KnowsBasis"
        case variableUndo = "VariableUndo"
        case keepsChanges = "KeepsChanges"
        case defined = "Defined"
        case restored = "Restored"
        case replacedSpecs = "ReplacedSpecs"
        case incomplete = "Incomplete"
        case renewal = "Renewal"
        case unresolved = "Unresolved"
    }
}
