import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Returns a stack to an earlier release.
enum StackRollback: Command {
    static let syntax = Syntax(
        path: ["stack", "rollback"], summary: "Roll a stack back to an earlier release",
        positionals: [StackFileArguments.optionalName],
        options: [
            .value("to", "N", "Release to roll back to (default the last one that worked before the newest)"),
            .flag("plan", "Show what would change, without changing anything"),
            .flag("with-data", "Also restore the data to its state before the release that is undone"),
            .flag("partial", "With --with-data: leave data that was not saved as it is, instead of refusing"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
        ] + ConvergenceWait.options,
        notes: [
            "A rollback is a new release with the settings, images, secrets and configs of the earlier one. Services that later "
                + "releases have added are removed.",
            "Routes keep their logins and other protections.",
            "One-time services such as migrations get their earlier settings, and do not run. Without --with-data, no data is restored.",
            "--with-data stops the stack, and sets its current data aside. "
                + "A release that changes an image or runs a one-time service takes snapshots of volumes with the "
                + "driver martlet. Other volumes and directories are backed up before a one-time service if backups are on, and before each such release with x-martlet.save_data.",
        ],
        examples: [
            .init("clusterctl stack rollback shop --to 3 --plan", "Show what a rollback to release 3 would change"),
            .init("clusterctl stack rollback shop --with-data", "Undo the last release and its migration"),
        ])

    static func run(_ given: Arguments, in shared: Session) async throws {
        var session = shared
        // The leader repeats the hazards.
        session.console = session.console.withoutRepeatedWarnings
        let arguments = try StackFileArguments.naming(given)
        let stack = arguments.positionals[0]
        var path = ["cluster", "stacks", stack, "rollback"]
        var query: [(String, String?)] = try arguments.integer("to", in: 1...Int.max).map { [("to", "\($0)")] } ?? []
        guard arguments.flag("with-data") || !arguments.flag("partial") else {
            throw arguments.usage("--partial needs --with-data")
        }
        if try await session.engine.releases(of: stack).isEmpty {
            throw try await StackReleases.lack(of: stack, session)
        }
        let release: ReleaseSpec
        var remarks: [String] = []
        if arguments.flag("with-data") {
            path.append("data")
            let partial: [(String, String?)] = arguments.flag("partial") ? [("partial", "1")] : []
            let plan = try await session.engine.fetch(
                DataRollbackSummary.self, path + ["plan"], query: query + partial, method: .post)
            session.console.warn(of: plan.warnings)
            // The answer of the user counts for this release, whatever is deployed meanwhile.
            query = [("to", "\(plan.target)")] + partial
            release = plan.release
            remarks = notes(on: plan)
        } else {
            release = try await session.engine.fetch(ReleaseSpec.self, path, query: query)
        }
        let check = try await StackCheck.passed(by: release, session.engine, returnsData: arguments.flag("with-data")) {
            try release.changes(from: $0)
        }
        let present = check.state.services(of: stack)
        if !arguments.flag("with-data") { remarks = notes(on: release, over: present.map(\.spec)) }
        session.console.warn(of: check.changes.warnings + release.keptProtections)
        var hazards = await session.engine.hazards(
            of: release, over: present, returnsData: arguments.flag("with-data"))
        hazards += changedConnections(by: release, over: present.map(\.spec))
        guard !arguments.flag("plan") else {
            let commit = release.shortCommit.map { ", commit \($0)" } ?? ""
            let lines =
                hazards.map { Hazards.mark + $0 } + [release.reason + commit]
                + StackChangesView.lines(StackChangesView.namingImages(check.changes, of: release), prunes: true)
                + remarks
            for line in lines { session.console.line(Terminal.harmless(line)) }
            return session.console.warn(of: StackChangesView.warnings(in: try await check.plans()))
        }
        session.console.warn(of: hazards)
        if !arguments.flag("quiet") {
            for line in [release.reason] + remarks { session.console.line(Terminal.harmless(line)) }
        }
        if arguments.flag("with-data") {
            try await arguments.confirm("Stop \(stack) and restore its data?", in: session)
        } else {
            try await Hazards.confirm(hazards, arguments, session)
        }
        if let timeout = try arguments.nanoseconds("timeout") { query.append(("timeout", "\(timeout)")) }
        let progress = try await session.engine.fetch(ReleaseProgress.self, path, query: query, method: .post)
        try await ReleaseFollower(arguments, session).follow(progress)
        // Nodes compare the volumes with the images when the tasks start.
        guard !arguments.flag("detach") else { return }
        session.console.warn(of: await OutdatedVolumes.omissions(of: release.stack, session.engine).map(\.description))
    }

    /// The hazards of a return to the time before a change of the stack's connections, such as `app import` or `app switch`.
    private static func changedConnections(by release: ReleaseSpec, over present: [ServiceSpec]) -> [String] {
        let providers = { (specs: [ServiceSpec]) in Set(specs.flatMap(\.connectedVariables).map(\.provider)) }
        let stack = release.stack.name
        let (current, earlier) = (providers(present), providers(release.stack.services.map(\.spec)))
        let lost = current.subtracting(earlier).sorted().map {
            "\(stack) stops using \($0), which has its current data. A previous database may be read-only or locked. "
                + "To keep \($0), deploy the earlier code instead"
        }
        guard lost.isEmpty else { return lost }
        return earlier.subtracting(current).sorted().map {
            "\(stack) returns to \($0), where its login may be disabled. Run 'clusterctl app connect \($0) \(stack)' instead"
        }
    }

    private static func notes(on plan: DataRollbackSummary) -> [String] {
        guard !plan.places.isEmpty else { return ["No data was saved before release \(plan.undone)."] }
        return ["This data is restored to \(Timestamp(seconds: plan.savedAt.seconds)), before release \(plan.undone):"]
            + plan.places.map { "  \($0)" } + [
                "The current data is kept. 'clusterctl volume ls --cluster' and 'volume snapshot ls' will list it."
            ]
    }

    /// The limits of a rollback without data.
    static func notes(on release: ReleaseSpec, over present: [ServiceSpec]) -> [String] {
        var (returning, kept) = (Set<String>(), [String]())
        for service in release.stackToWrite.services {
            guard let running = present.first(where: { $0.name == service.name }) else { continue }
            let mounts = running.taskTemplate.containerSpec?.mounts ?? []
            for mount in service.spec.taskTemplate.containerSpec?.mounts ?? [] {
                guard let options = mount.volumeOptions, let seed = options.seed, seed.updates == true,
                    let current = mounts.first(where: { $0.source == mount.source }),
                    current.volumeOptions?.seed?.image != seed.image
                else { continue }
                let path = options.labels?[Label.projectPath.name] ?? "the project"
                returning.insert(
                    "  those of \(path) in the volume \(mount.source ?? ""), unless a task has written them")
            }
            guard let request = running.renewal, !request.hasPrefix(bytes: ContainerSpec.renewalUndoPrefix) else {
                continue
            }
            if service.spec.renewal == ContainerSpec.renewalUndoPrefix + request {
                returning.insert("  those that --renew-anon-volumes has replaced for \(service.name)")
            } else if service.spec.renewal == nil {
                kept.append(
                    "The anonymous volumes of \(service.name) keep the files that a later --renew-anon-volumes "
                        + "put there. For those of the earlier image, run 'clusterctl stack restart "
                        + "--renew-anon-volumes \(release.stack.name) \(service.key)' afterwards."
                )
            }
        }
        let volumes =
            returning.isEmpty
            ? ["No data is restored: volumes stay as they are."]
            : ["No data is restored. In volumes, only these files return to their earlier version:"]
                + returning.sorted()
        let jobs = release.restored ?? release.stack.services.map(\.name).filter(release.spared.contains)
        return volumes + kept + (jobs.isEmpty ? [] : ["Jobs do not run again: \(jobs.joined(separator: ", "))."])
    }
}
