import Compose
package import HTTP
package import Model
import Planning
import RouteLabels
package import Stacks
import Store

/// A feature that all managers must know, because an older leader would ignore its settings.
package struct ManagerFeature: Sendable {
    let name: String
    /// The `CommandLevel` that brought it.
    let level: Int

    fileprivate static func used(of features: [(isUsed: Bool, level: Int, name: String)]) -> [Self] {
        features.filter(\.isUsed).map { Self(name: $0.name, level: $0.level) }
    }
}

/// The body of a request that older managers accept, although they may not know all its settings.
package protocol ManagerFeatureUser {
    var managerFeatures: [ManagerFeature] { get }
}

extension ManagerFeatureUser {
    /// - Parameters:
    ///   - level: the lowest `CommandLevel` of all managers.
    ///   - lagging: the managers with that level, for the message.
    /// - Throws: `HTTPError` that names the first feature above the level.
    package func checkFeatures(level: Int, lagging: String = "all managers") throws {
        guard let lacking = managerFeatures.first(where: { $0.level > level }) else { return }
        throw HTTPError(
            .serviceUnavailable, "not all managers support \(lacking.name) yet. Upgrade clusterd on \(lagging) first")
    }
}

extension HTTPResponse {
    /// An older leader refuses a field that it does not know, and advises to leave it out. This adds the other remedy.
    ///
    /// - Parameter lagging: the managers that run an earlier version.
    package func suggestingUpgrade(of lagging: String) async throws -> HTTPResponse {
        guard status == .notImplemented else { return self }
        var response = self
        response.body = HTTPBody(try await body.collect(upTo: HTTPJSON.defaultLimit))
        guard let message = try? await response.decode([String: String].self)["message"],
            message.hasSuffix(RequestJSON.unsupported("").message)
        else { return response }
        throw HTTPError(status, "\(message), or upgrade clusterd on \(lagging) first if the setting is new")
    }
}

extension ServiceSpec: ManagerFeatureUser {
    package var managerFeatures: [ManagerFeature] {
        ManagerFeature.used(of: [
            (placementNeedsNewManagers, CommandLevel.workloads, "these constraints, labels or resources"),
            (isJob, CommandLevel.jobs, "jobs"),
            (
                [labels, taskTemplate.containerSpec?.labels].contains { $0?[TaskIdentity.label] != nil },
                CommandLevel.identities, "the label \(TaskIdentity.label)"
            ),
            (loadCommand != nil, CommandLevel.dumpLoads, "the label \(BackupLabel.load)"),
            (labels?[ServiceSleep.label] != nil, CommandLevel.sleep, "stacks that sleep"),
            (isStopped || isOneTimeCommand, CommandLevel.releases, "stopped services and one-time commands"),
            (
                taskTemplate.containerSpec?.mounts?.contains(where: \.hasSnapshots) == true, CommandLevel.volumes,
                "the volume driver martlet"
            ),
            (
                !taskTemplate.clusterMounts.isEmpty || labels?[CSILabel.plugin] != nil, CommandLevel.volumes,
                "CSI"
            ),
            (!taskTemplate.mountedImages.isEmpty, CommandLevel.releases, "mounts of images"),
            (taskTemplate.hasSeeds, CommandLevel.folders, "volumes for relative paths"),
            (taskTemplate.updatesSeeds, CommandLevel.seedUpdates, "updates of the files in a volume"),
            (labels?[JobTimeLimit.label] != nil, CommandLevel.gitHosts, "time limits of jobs"),
            (taskTemplate.hasSecretVariables, CommandLevel.gitHosts, "secrets as variables"),
            (
                [labels, taskTemplate.containerSpec?.labels].contains { $0?[DiscoveryLabel.enable] == "true" },
                CommandLevel.taskDiscovery, "the label \(DiscoveryLabel.enable)"
            ),
            (isScaled, CommandLevel.workloads, "autoscaling"),
            (labels?[JobParameters.label] != nil, CommandLevel.workloads, "jobs with parameters"),
            (hasStagedUpdates, CommandLevel.workloads, "canaries and blue-green updates"),
            (hasCheckLabels, CommandLevel.taskChecks, "readiness checks, leader checks and reports"),
            (group != nil, CommandLevel.workloads, "groups of services"),
            (labels?[PortAddresses.localLabel] != nil, CommandLevel.workloads, "ports on 127.0.0.1"),
            (labels?[PortAddresses.label] != nil, CommandLevel.addresses, "ports on single addresses"),
            (spreadsConnections, CommandLevel.clientAddresses, "the label \(Self.spreadLabel)"),
            (isOnHostNetwork, CommandLevel.workloads, "the network 'host' for services"),
            (hasNoNetwork, CommandLevel.noNetwork, "the network 'none' for services"),
            (taskTemplate.requestsDevices, CommandLevel.devices, "GPUs and other CDI devices for services"),
            (taskTemplate.containerSpec?.hasHooks == true, CommandLevel.workloads, "PostStart and PreStop"),
            (taskTemplate.mountsVolumeParts, CommandLevel.workloads, "parts of volumes"),
            (
                [labels, taskTemplate.containerSpec?.labels].contains(where: RouteLabels.areIn),
                CommandLevel.routes, "routes"
            ),
            (
                [labels, taskTemplate.containerSpec?.labels].contains(where: RouteLabels.needLevelOne),
                CommandLevel.routeLogins, "logins in front of routes, and routes for TCP"
            ),
            (
                group != nil && [labels, taskTemplate.containerSpec?.labels].contains(where: RouteLabels.areIn),
                CommandLevel.memberRoutes, "routes of the members of groups"
            ),
            (isConfined, CommandLevel.isolation, "network policies and labels of isolation"),
        ])
    }
}

extension Deployment: ManagerFeatureUser {
    package var managerFeatures: [ManagerFeature] { (services ?? []).flatMap(\.managerFeatures) }
}

extension ReleaseSpec: ManagerFeatureUser {
    package var managerFeatures: [ManagerFeature] {
        stack.services.flatMap(\.spec.managerFeatures)
            + ManagerFeature.used(of: [(stack.savesData == true, CommandLevel.folders, "x-martlet.save_data")])
    }
}

extension StackSettings: ManagerFeatureUser {
    package var managerFeatures: [ManagerFeature] {
        ManagerFeature.used(of: [
            (staging != nil, CommandLevel.staging, "staging stacks"),
            (needsCurrentManagers, CommandLevel.gitHosts, "this setting"),
        ])
    }
}

extension ProxySettings: ManagerFeatureUser {
    package var managerFeatures: [ManagerFeature] {
        ManagerFeature.used(of: [
            ((floatingAddress ?? floatingCommand) != nil, CommandLevel.addresses, "a floating address"),
            (true, CommandLevel.routes, "routes"),
        ])
    }
}

extension GitSettings: ManagerFeatureUser {
    package var managerFeatures: [ManagerFeature] {
        ManagerFeature.used(of: [(submoduleHosts != nil, CommandLevel.gitHosts, "hosts of submodules")])
    }
}
