import APIClient
import Compose
import Model
import Platform
import Stacks

/// The changes of a stack in words, a line for each object.
enum StackChangesView {
    /// - Parameters:
    ///   - prunes: whether services that the files no longer have are removed.
    ///   - tasks: what becomes of the tasks, by the service's name, where that is known.
    ///   - builds: the names of the images that will be built.
    static func lines(
        _ changes: StackChanges, prunes: Bool, tasks: [String: ServicePlan] = [:], builds: Set<String> = []
    ) -> [String] {
        let rebuiltText = "its tasks are replaced if the build changes its image"
        var lines = changes.networks.map { "+ network \($0.name)" }
        lines += changes.files.map { "+ \($0.kind.rawValue) \($0.spec.name)" }
        for change in changes.services {
            lines += change.portHandovers.map { "~ \($0.handoverText)" }
            let steps = tasks[change.spec.name ?? ""].map { PlannedChange.steps($0) } ?? []
            if change.isRestored {
                let sign = change.existing == nil ? "+" : "~"
                lines += ["\(sign) service \(change.service.name)  \(StackChanges.ServiceChange.restoredText)"]
                lines += change.differences.map { "    \($0.path): \($0.text)" }
                continue
            }
            guard let existing = change.existing else {
                lines += ["+ service \(change.spec.name ?? "")  \(summary(change.spec))"] + steps
                continue
            }
            if change.differences.isEmpty {
                lines += ["~ service \(existing.name ?? "")  \(change.rerunText)"] + steps
                continue
            }
            // The managers know better: other ports, for example, replace tasks only in host mode.
            let actions = Set(tasks[change.spec.name ?? ""]?.steps.map(\.action) ?? [])
            let replaces = actions != [.stay] && change.differences.contains { $0.replacesTasks }
            let otherwise = change.service.spec.namesImage(among: builds) ? rebuiltText : "its tasks stay"
            lines.append("~ service \(existing.name ?? "")  \(replaces ? "its tasks are replaced" : otherwise)")
            lines += change.differences.map { "    \($0.path): \($0.text)" } + steps
        }
        for service in changes.unchanged where builds.contains(service.spec.pinnedImage.familiarName) {
            lines.append("~ service \(service.name ?? "")  \(rebuiltText)")
        }
        lines += changes.leftOver.map { service in
            let name = service.name ?? service.id
            return prunes ? "- service \(name)" : "  service \(name) is not in the files. It stays without --prune"
        }
        lines += changes.outdatedFiles.map { "- \($0.kind.rawValue) \($0.file.spec.name)  no service needs it" }
        return lines
    }

    /// `web:1, 3 replicas, ports 8080->80/tcp`
    static func summary(_ spec: ServiceSpec) -> String {
        var words = [spec.imageText]
        if let member = spec.group {
            words.append("\(member.role == .beside ? "beside" : "before") \(member.service)")
        } else if let replicas = spec.mode?.replicated?.replicas {
            words.append(replicas.of("replica"))
        } else {
            words.append(Service(id: "", createdAt: .zero, spec: spec).modeText)
        }
        let addresses = PortAddresses(of: spec)
        let ports = (spec.endpointSpec?.ports ?? []).map { $0.text(addresses) }
        if !ports.isEmpty { words.append("ports \(ports.joined(separator: ", "))") }
        return words.joined(separator: ", ")
    }

    /// Has the managers plan the tasks of a release, and prints its changes.
    ///
    /// - Parameter builds: those that the deployment would run.
    /// - Returns: whether it changes anything.
    static func show(
        _ check: StackCheck, of release: ReleaseSpec, builds: [StackBuild],
        _ session: Session
    ) async throws -> Bool {
        let (changes, console) = (namingImages(check.changes, of: release), session.console)
        let tasks = try await check.plans()
        console.warn(of: warnings(in: tasks))
        for build in builds {
            console.line(Terminal.harmless("+ image \(build.image)  built from \(build.context)"))
        }
        let images = Set(builds.flatMap(\.names))
        for line in lines(changes, prunes: release.prunes, tasks: tasks, builds: images) { console.line(line) }
        let paused = changes.unchanged.filter(\.isPaused).compactMap(\.updateText)
        console.warn(of: changes.unchanged.flatMap { $0.serviceStatus?.volumeWaits ?? [] })
        for text in paused { console.line("! service \(text)") }
        let isSame =
            changes.isEmpty && builds.isEmpty && paused.isEmpty && (!release.prunes || changes.leftOver.isEmpty)
        console.warn(of: release.stack.omissionWarnings)
        if isSame { console.line(release.stack.unchangedSummary) }
        return !isSame
    }

    /// The managers' warnings in the plans of services, which are given by the names of the services.
    static func warnings(in plans: [String: ServicePlan]) -> [String] {
        let notices = plans.sorted { $0.key < $1.key }.flatMap { name, plan in
            plan.warnings.map { Notice($0, subject: name, at: nil) }
        }
        return Notice.summary(of: notices)
    }

    /// The changes with the digests of the images, where the release has chosen these.
    static func namingImages(_ changes: StackChanges, of release: ReleaseSpec) -> StackChanges {
        var changes = changes
        for (index, change) in changes.services.enumerated() {
            if change.differences.isEmpty, release.images[change.service.name]?.gainsDigest == true {
                var pinned = change.spec
                pinned.taskTemplate.containerSpec?.image = release.images[change.service.name]?.name ?? ""
                changes.services[index].differences = (try? SpecDifference.list(change.spec, pinned)) ?? []
            }
            guard
                let place = changes.services[index].differences.firstIndex(where: { $0.path == "ContainerSpec.Image" }),
                let former = change.existing?.spec.pinnedImage, let wanted = release.images[change.service.name],
                wanted.digest != nil
            else { continue }
            let images = [former, PinnedImage(wanted.name)].map {
                PinnedImage(name: $0.name, digest: $0.digest?.shortened).description
            }
            changes.services[index].differences[place].text = images.joined(separator: " -> ")
        }
        return changes
    }
}
