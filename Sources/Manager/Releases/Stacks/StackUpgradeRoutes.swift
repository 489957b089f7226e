import APIClient
import Access
import Backups
import Compose
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// Works out the release that gives a stack the newer builds of its images. The client sends it as any other.
///
/// The query `asRunning` asks for a release that changes nothing. A stack without releases needs it as the target of a rollback.
/// The query `services` limits the look to some names, with commas between them.
enum StackUpgradeRoutes {
    static func register(in leader: inout LeaderRoutes) {
        leader.post(
            "/cluster/stacks/{name}/upgrade/plan", RouteRights.write(.service, .byLabels, reach: .never).unaudited
        ) {
            try .json(await plan(ReleaseWriter($0, $1)))
        }
    }

    /// Stores nothing, so that a plan begins no automatic update.
    private static func findings(_ writer: ReleaseWriter) async throws -> [(service: Service, row: NewerImages)] {
        let (api, query) = (writer.api, writer.request.query)
        guard !query.flag("asRunning"), let registries = api.feature(ReleaseFeature.self).registries else { return [] }
        let names = query["services"]?.split(byte: ",").map(String.init)
        // A deployment names services, and goes on without an answer.
        let answers = RegistryAnswers(registries, clock: api.clock, patience: .seconds(names == nil ? 60 : 10))
        return try await ImageLook(api, answers) {
            $0.spec.stack == writer.stack && names?.contains($0.name ?? "") != false
        }.builds()
    }

    private static func plan(_ writer: ReleaseWriter) async throws -> StackUpgrade {
        let (api, stack) = (writer.api, writer.stack)
        let view = try api.view(for: writer.request)
        guard view.snapshot.services(of: stack).contains(where: view.shows) else {
            throw Refusal(.notFound, "stack not found: \(stack.prefix(80))")
        }
        try view.checkOwner(of: stack)
        let findings = try await findings(writer)
        let snapshot = api.snapshot
        var state = try await ReleaseWriter.answering { try await StackState.load(writer.engine) }
        state.tasks = snapshot.services(of: stack).flatMap { snapshot.tasks(ofService: $0.id) }
        let basis = try snapshot.basis(of: stack)
        var spec = try ReleaseSpec(asRunning: stack, after: basis, takesAll: false, in: state)
        let builds = Dictionary(findings.compactMap { service, row in row.digest.map { (service.name ?? "", $0) } }) {
            $1
        }
        // A one-time service that is withheld may have another tag than its definition.
        let present = state.services.byName
        let taken = Set(
            spec.stack.services.filter { service in
                guard builds[service.name] != nil, let running = present[service.name]?.spec else { return false }
                return running.pinnedImage.familiarName == service.spec.pinnedImage.familiarName
            }.map(\.name))
        spec.take(builds: builds.filter { taken.contains($0.key) })
        spec.spared.removeAll { taken.contains($0) && present[$0]?.spec.isStopped == false }
        spec.restartUnpinned(among: builds, in: state)
        spec.reason = builds.isEmpty ? "as running" : "upgrade"
        spec.basis = ReleaseSpec.Basis(snapshot.get(StackSettings.self, stack), newest: basis?.releases.last)
        spec.stack.rollsBack = true
        let places = StackPlaces(of: stack, BackupSelection(snapshot))
        let hasBackups = snapshot.backupConfiguration?.settings.isEnabled == true
        spec.stack.savesData = hasBackups && places.uncovered == nil ? true : nil
        var upgrade = StackUpgrade(spec.shown, builds: builds)
        upgrade.unsaved =
            places.needsBackup && !hasBackups
            ? "backups are off. 'clusterctl backup configure' turns them on" : places.uncovered
        upgrade.problems = findings.compactMap { service, row in
            row.problem.map { "\(service.spec.pinnedImage.name): \($0)" }
        }
        return upgrade
    }
}
