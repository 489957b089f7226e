import APIClient
import Backups
import Compose
import ControlAPI
import DataPlanning
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// Makes the release for the automatic updates of one stack, or records why it cannot be made. `ReleaseLoop` rolls it out.
struct ImageUpdate {
    private static let rememberedImages = 20

    let api: ClusterAPI
    let registries: RegistryQuestions
    let stack: String

    /// Does nothing outside of the window, or while a release is under way.
    func run() async throws {
        let (snapshot, now) = (api.snapshot, api.now())
        let releases = snapshot.releases(of: stack)
        let services = snapshot.all(Service.self) { $0.spec.stack == stack }
        let due = services.filter { service in
            snapshot.newerImages(of: service)?.update != nil
                && ImageUpdatePolicy(of: snapshot.servicesUpdated(with: service))?.isOpen(at: now) == true
        }
        guard !due.isEmpty, releases.last?.isUnderWay != true else { return }
        do {
            guard let base = releases.inForce else {
                throw Failure("the stack has no release that worked. Deploy it with 'clusterctl stack deploy'")
            }
            if let failed = releases.unfinished.first {
                throw Failure(
                    "release \(failed.number) has left the stack half deployed. Deploy it again, or roll it back")
            }
            guard let author = snapshot.lastingAuthor(of: base) else {
                throw Failure("the author of release \(base.number) was removed. Deploy the stack once more")
            }
            let spec = try await release(for: due, over: base, services, EngineClient(api, as: author))
            try await fetchImages(for: due, snapshot)
            try await api.update { transaction in
                // A pull takes long. The next round plans again if a user has changed something meanwhile.
                guard transaction.snapshot.releases(of: stack).last?.id == releases.last?.id,
                    services.allSatisfy({ transaction.get(Service.self, $0.id)?.spec == $0.spec })
                else { return }
                _ = try transaction.add(spec, by: author, data: .save)
                try transaction.changeFindings(of: due.map(\.id)) { row in
                    row.tried = (row.tried + [row.update].compactMap(\.self)).suffix(Self.rememberedImages)
                    row.obstacle = nil
                }
            }
        } catch let error where error is Failure || error is Refusal || (error as? EngineError)?.status ?? 500 < 500 {
            let reason = (error as? EngineError)?.plainMessage ?? "\(error)"
            try await api.update { try $0.changeFindings(of: due.map(\.id)) { $0.obstacle = reason } }
        }
    }

    /// Fetches the new images before any task stops.
    private func fetchImages(for due: [Service], _ snapshot: Snapshot) async throws {
        for service in due {
            let (image, login) = (
                snapshot.newerImages(of: service)?.update ?? "", snapshot.registryLogin(of: service.id)
            )
            do { try await registries.fetch(image, login) } catch let problem as RegistryQuestions.Problem {
                throw Failure("\(PinnedImage(image).name) cannot be pulled: \(problem.message)")
            }
        }
    }

    private func release(for due: [Service], over base: StackRelease, _ services: [Service], _ engine: EngineClient)
        async throws -> ReleaseSpec
    {
        let snapshot = api.snapshot
        var spec = try snapshot.spec(of: base).repeated(over: services)
        spec.restored = []
        if let changed = try spec.changes(from: await StackState.load(engine)).services.first {
            throw Failure(
                "\(changed.service.name) was stopped or changed after release \(base.number), and an update would undo that. Start it, or deploy the stack"
            )
        }
        let selection = BackupSelection(snapshot)
        let places = StackPlaces(of: stack, selection)
        guard !places.needsBackup || snapshot.backupConfiguration?.settings.isEnabled == true else {
            throw Failure("the data cannot be saved first, because backups are off. Run 'clusterctl backup configure'")
        }
        if let place = places.uncovered { throw Failure("the data cannot be saved first: \(place)") }
        let writers = Set(places.records.flatMap(selection.services.uses).filter(\.writes).map(\.service.id))
        let restoresData = ImageUpdatePolicy(of: due)?.restoresData == true
        var steps: Set<String> = []
        for service in due {
            let former = service.spec.pinnedImage
            guard ImageVersion.fixesMajorVersion(former) || !writers.contains(service.id) else {
                throw Failure(ImageUpdatePolicy.needsVersion(former))
            }
            let image = PinnedImage(snapshot.newerImages(of: service)?.update ?? "")
            guard !spec.update(former, to: image, restoresData: restoresData).isEmpty else { continue }
            steps.insert(image.name == former.name ? "a new build of \(image.name)" : image.name)
        }
        guard !steps.isEmpty else { throw Failure("its image is not that of release \(base.number)") }
        if let basis = try snapshot.basis(of: stack) {
            let builds = spec.images.filter { $0.value.name != $0.value.former }.compactMapValues(\.digest)
            try snapshot.oneTimeServices(of: stack).check(builds: builds, in: basis, isAutomatic: true)
        }
        spec.reason = String("update to \(steps.sorted().joined(separator: ", "))".prefix(200))
        spec.restartDependents(ofNewImagesAmong: services)
        let planned = spec
        spec.changed = try await StackCheck.passed(by: planned, engine) { try planned.changes(from: $0) }
            .changes.services.map(\.service.name)
        return spec
    }
}

extension Transaction {
    /// Edits the findings of services, and takes their update away until the next look.
    mutating func changeFindings(of serviceIDs: [String], _ edit: (inout NewerImages) -> Void) throws {
        for id in serviceIDs {
            guard var row = get(NewerImages.self, id) else { continue }
            edit(&row)
            row.update = nil
            try put(row)
        }
    }

    /// Records why an automatic update has ended early. Its images may be tried again if none of them has got a container.
    ///
    /// - Returns: whether one has.
    mutating func close(update release: StackRelease, _ spec: ReleaseSpec, because reason: String) throws -> Bool {
        // Services that only restart with a dependency keep their images.
        let updated = spec.changed.filter { spec.reruns[$0] == nil }
        let services = snapshot.all(Service.self) { updated.contains($0.name ?? "") }
        let images = Set(updated.compactMap { spec.images[$0]?.name })
        let digests = Set(images.map { PinnedImage($0).digest })
        let hasRun = services.contains { service in
            snapshot.taskSet(ofService: service.id).contains { task in
                task.createdAt >= release.createdAt && task.status.containerStatus?.containerID != nil
                    && digests.contains(PinnedImage(task.spec.containerSpec?.image ?? "").digest)
            }
        }
        try changeFindings(of: services.map(\.id)) { row in
            if !hasRun { row.tried.removeAll(where: images.contains) }
            row.obstacle = reason
        }
        return hasRun
    }

    /// Ends an automatic update that has failed, and returns the stack to the images that it had.
    mutating func fail(update ended: StackRelease, _ spec: ReleaseSpec, failure: String) throws {
        var release = ended
        // Nothing is changed before the data is saved.
        let hasBegun = release.data?.savedAt != nil
        let hasRun = try close(
            update: release, spec, because: "release \(release.number) has failed: \(failure.lines.first ?? "")")
        let target = snapshot.releases(of: release.stack).inForce
        let rollback = hasBegun ? snapshot.automaticRollback(of: release, spec)?.spec : nil
        release.successor = rollback == nil ? nil : release.number + 1
        try end(release, as: .failed, failure: failure)
        guard let target, let rollback else { return }
        let author = ReleaseAuthor(name: release.author, tokenID: release.tokenID)
        if hasRun, spec.automatic?.restoresData == true, release.data?.places.isEmpty == false {
            do {
                var trial = self
                let rules = OperationRules(view: try AccessView(snapshot, tokenID: author.tokenID), now: now)
                // Only places that the user has excluded from backups are not saved.
                let plan = try DataRollbackPlan(to: target, isPartial: true, lostSnapshots: [], rules)
                _ = try trial.add(rollback.withData, by: author, origin: target.number, data: .restore(plan))
                self = trial
                return
            } catch let refusal as Refusal {
                try end(release, as: .failed, failure: "\(failure)\nThe data stays as it is: \(refusal)")
            }
        }
        _ = try add(rollback, by: author, origin: target.number)
    }
}

extension Snapshot {
    /// The author of a release with the rights that it had then, which outlast its account. Nil if neither is left.
    func lastingAuthor(of release: StackRelease) -> ReleaseAuthor? {
        if read(ReleaseContent.self, release.id, \.policy) ?? nil != nil {
            return ReleaseAuthor(name: release.author, tokenID: ReleaseContent.authorPrefix + release.id)
        }
        return release.tokenID.map { has(AccessToken.self, $0) } ?? true
            ? ReleaseAuthor(name: release.author, tokenID: release.tokenID) : nil
    }
}
