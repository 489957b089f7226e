import ControlAPI
import Model
import Store
import Testing

@testable import ManagerTestSupport

/// Three stacks, five people, and the steps that they have taken so far.
struct History {
    /// Each person with the stacks that they may change. The administrator has no name.
    private static let people: [(name: String?, stacks: [String])] = [
        (nil, ["shop", "blog", "wiki"]), ("anna", ["shop"]), ("ben", ["blog"]), ("carl", ["shop", "blog", "wiki"]),
        ("vera", []),
    ]

    private(set) var mix = HistoryMix()
    private(set) var keys: KeyJudge
    private let users: StackUsers
    private let node: StandInNode
    private let seed: UInt64
    private var chooser: StepChooser
    private var stacks = [
        StackModel("shop", by: .files), StackModel("blog", by: .push), StackModel("wiki", by: .template),
    ]
    /// The index of the stack that the last step was about.
    private var current = 0
    /// One line for each step.
    private var lines: [String] = []

    init(_ users: StackUsers, seed: UInt64) async throws {
        self.users = users
        self.seed = seed
        node = try #require(users.node)
        chooser = StepChooser(seed: seed)
        keys = KeyJudge(try TaskRequests(in: users.site.cluster), seed: seed)
        try await users.add("anna", Role(.deployer, stacks: ["shop"], domains: ["shop.test"]))
        try await users.add("ben", Role(.deployer, stacks: ["blog"], domains: ["blog.test"]))
        try await users.add("carl", Role(.deployer))
        try await users.add("vera", Role(.viewer))
        for (index, founder) in ["anna", "ben", nil].enumerated() {
            current = index
            try await take(.deploy(HistorySource()), as: founder)
        }
    }

    /// People mostly go on with the same stack, so that repairs follow failures. Now and then one without the right tries first.
    mutating func takeStep() async throws {
        if chooser.chance(stacks[current].isHalfDeployed ? 10 : 25) { current = chooser.pick([0, 0, 1, 2]) }
        let stack = stacks[current]
        let step = chooser.step(for: stack, StackView(of: stack.name, users), needsFailure: mix.failedPercent < 35)
        if step == .restore { try await users.backUp() }
        if chooser.chance(30) {
            try await attempt(step, as: chooser.pick(Self.people.filter { !$0.stacks.contains(stack.name) }).name)
        }
        try await take(step, as: chooser.pick(Self.people.filter { $0.stacks.contains(stack.name) }).name)
    }

    /// A person without the right to a stack is refused, and writes nothing.
    private mutating func attempt(_ step: HistoryStep, as person: String?) async throws {
        let position = users.site.cluster.store.applied
        let (_, ending) = try await step.take(on: stacks[current], as: person, users)
        mix.noteRefusal()
        if case .refused = ending, users.site.cluster.store.applied == position { return }
        try report([.init(promise: "rights", detail: "\(person ?? "") has tried \(step): \(ending)")])
    }

    private mutating func take(_ step: HistoryStep, as person: String?) async throws {
        let (stack, before, ledger) = (stacks[current], views, await node.ledger)
        let (plan, ending) = try await step.take(on: stack, as: person, users)
        let (after, runs) = (views, await node.ledger.dropFirst(ledger.count))
        lines.append(
            "\(lines.count + 1). \(person ?? "admin") on \(stack.name): \(step) -> \(ending), "
                + "newest release \(after[current].releases.last?.number ?? 0)")
        let judge = StepJudge(
            step: step, model: stack, plan: plan, ending: ending, before: before[current], after: after[current],
            earlierMigrations: ledger.filter { $0.stack == stack.name }.map(\.program),
            migrations: runs.filter { $0.stack == stack.name }.map(\.program))
        try report(try judge.findings() + checkOthers(before, after, migrated: runs.map(\.stack)))
        if ending == .done { try report(try await checkRepetition(of: step, as: person)) }
        let keyFindings = try await keys.findings(for: stack.name)
        try report(keyFindings)
        mix.note(judge)
        stacks[current].note(step, ending, after[current])
    }

    private var views: [StackView] { stacks.map { StackView(of: $0.name, users) } }

    /// Each stack keeps its owner, and a step leaves the other stacks alone.
    private func checkOthers(_ before: [StackView], _ after: [StackView], migrated: [String]) -> [StepJudge.Finding] {
        var findings: [StepJudge.Finding] = []
        for (index, (old, new)) in zip(before, after).enumerated() where index == current || old.record != nil {
            let (name, owner) = (stacks[index].name, new.record?.owner)
            if owner == nil || owner != old.record?.owner ?? owner
                || users.snapshot.services(of: name).contains(where: { $0.team != owner?.team })
            {
                findings.append(.init(promise: "owner", detail: "\(name) or one of its services has another owner"))
            }
            let isSame = old.specs == new.specs && old.releases == new.releases && old.record == new.record
            if index != current, !isSame || migrated.contains(name) {
                findings.append(.init(promise: "other stacks", detail: "\(name) has changed, or its migration has run"))
            }
        }
        return findings
    }

    /// The same release once more plans nothing, changes nothing and runs no migration. It calls the stack up to date
    /// only if no stored variable is left out.
    private func checkRepetition(of step: HistoryStep, as person: String?) async throws -> [StepJudge.Finding] {
        guard step.isRelease, step != .restore else { return [] }
        let (stack, ledger) = (stacks[current], await node.ledger)
        let before = StackView(of: stack.name, users)
        // The target of a rollback may be the release that it has just displaced.
        if case .rollBack(let number) = step, !before.releases.contains(where: { $0.number == number }) { return [] }
        let (plan, ending) = try await step.take(on: stack, as: person, users)
        let changes = try StackUsers.differences(before.specs, StackView(of: stack.name, users).specs)
        let runs = await node.ledger.dropFirst(ledger.count)
        if plan.isUpToDate, !stack.isHalfDeployed, before.values["web.BANNER"] != before.variables["BANNER"] ?? "none" {
            return [.init(promise: "up to date", detail: "a repetition says so, but web lacks the stored BANNER")]
        }
        let isQuiet = plan.changes.isEmpty && plan.hazards.isEmpty && plan.setBack.isEmpty
        guard ending != .done || !isQuiet || !changes.isEmpty || !runs.isEmpty else { return [] }
        return [.init(promise: "repetition", detail: "\(ending), with \(plan), the changes \(changes) and \(runs)")]
    }

    /// Ends the test if there are findings, with all that is needed to understand and to repeat it.
    private func report(_ findings: [StepJudge.Finding]) throws {
        let story = ["MARTLET_SEEDS==\(seed) repeats these steps:"] + lines + findings.map { "BROKEN \($0)" }
        try #require(findings.isEmpty, "\(story.joined(separator: "\n"))")
    }
}
