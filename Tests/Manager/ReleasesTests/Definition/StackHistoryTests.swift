import Compose
import ControlAPI
import Model
import Platform
import RouteLabels
import Store
import TestSupport
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

/// People with different roles take random steps on stacks from files, pushes and templates.
@Suite struct StackHistoryTests {
    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func eachStepDoesWhatItsPlanSaysAndNothingElse(seed: UInt64) async throws {
        try await StackUsers.run { users in
            var history = try await History(users, seed: seed)
            for _ in 1...200 { try await history.takeStep() }
            let counts = [history.refusals, history.changes, history.keptProtections]
            #expect(counts[0] > 20 && counts[1] > 50 && counts[2] > 0, "the steps are too alike: \(counts)")
        }
    }
}

private struct History {
    private enum Step {
        case deploy(version: Int, isProtected: Bool, hasWorker: Bool)
        case setImage(Int)
        case setVariable(Int)
        case updateByHand(Int)
        case protect(Bool)
        case restart
        case rollBack(to: Int)
    }

    private static let protection = "martlet.route.allow"
    private static let ways: [String: StackUsers.Way] = ["shop": .files, "blog": .push, "wiki": .template]
    /// Each person with the stacks that they may change.
    private static let people: [(name: String?, stacks: [String])] = [
        (nil, ["shop", "blog", "wiki"]), ("anna", ["shop"]), ("ben", ["blog"]), ("carl", ["shop", "blog", "wiki"]),
        ("vera", []),
    ]

    private let users: StackUsers
    private var random: SeededRandom
    private var steps: [String] = []
    private(set) var refusals = 0
    private(set) var changes = 0
    /// The releases that have kept a protection which their files lack.
    private(set) var keptProtections = 0

    init(_ users: StackUsers, seed: UInt64) async throws {
        self.users = users
        random = SeededRandom(seed: seed)
        try await users.add("anna", Role(.deployer, stacks: ["shop"], domains: ["shop.test"]))
        try await users.add("ben", Role(.deployer, stacks: ["blog"], domains: ["blog.test"]))
        try await users.add("carl", Role(.deployer))
        try await users.add("vera", Role(.viewer))
        for (stack, founder) in [("shop", "anna"), ("blog", "ben"), ("wiki", nil)] {
            _ = try await take(.deploy(version: 1, isProtected: false, hasWorker: false), on: stack, as: founder)
        }
    }

    mutating func takeStep() async throws {
        let stack = ["shop", "blog", "wiki"][number(3) - 1]
        let person = Self.people[number(Self.people.count) - 1]
        let step = draw(for: stack)
        steps.append("\(person.name ?? "admin") on \(stack): \(step)")
        let story = Comment(rawValue: steps.suffix(12).joined(separator: "\n"))
        let before = users.snapshot
        guard person.stacks.contains(stack) else {
            refusals += 1
            let position = users.site.cluster.store.applied
            let plan = try? await take(step, on: stack, as: person.name)
            try #require(plan == nil && users.site.cluster.store.applied == position, story)
            return
        }
        let plan = try await take(step, on: stack, as: person.name)
        let after = users.snapshot
        try #require(try Self.differences(before, after) == plan.changes, story)
        if !plan.changes.isEmpty { changes += 1 }
        try checkOwners(before, after, changing: stack, story)
        try checkProtection(of: stack, before, after, step, plan, story)

        if case .restart = step { return }
        let second = try await take(step, on: stack, as: person.name)
        try #require(second.changes.isEmpty && second.hazards.isEmpty && second.setBack.isEmpty, story)
        try #require(try Self.differences(after, users.snapshot).isEmpty, story)
    }

    private mutating func number(_ count: Int) -> Int { 1 + random.below(count) }

    private mutating func draw(for stack: String) -> Step {
        switch number(10) {
        case 1...3: .deploy(version: number(3), isProtected: random.chance(30), hasWorker: random.chance(50))
        case 4: .setImage(number(3))
        case 5: .setVariable(number(3))
        case 6: .updateByHand(number(3))
        case 7, 8: .protect(random.chance(70))
        case 9: .restart
        default: .rollBack(to: users.snapshot.releases(of: stack).suffix(number(3)).first?.number ?? 1)
        }
    }

    private func take(_ step: Step, on stack: String, as person: String?) async throws -> StackUsers.Plan {
        let web = stack + "_web"
        switch step {
        case .deploy(let version, let isProtected, let hasWorker):
            let text = StackUsers.compose(
                stack, version: version, labels: isProtected ? "\(Self.protection): 10.0.0.0/8" : "",
                more: hasWorker ? "worker: {image: 'worker:1', deploy: {replicas: 0}}" : "")
            return try await users.deploy(stack, text, by: Self.ways[stack] ?? .files, as: person)
        case .setImage(let version):
            return try await users.edit(stack, as: person) { try $0.set(["image"], of: "web", to: "app:\(version)") }
        case .setVariable(let value): return try await users.set("MODE", to: "\(value)", in: stack, as: person)
        case .updateByHand(let value):
            return try await users.update(web, as: person) { $0.taskTemplate.containerSpec?.user = "\(value)" }
        case .protect(let isOn):
            return try await users.update(web, as: person) { $0.labels?[Self.protection] = isOn ? "192.0.2.0/24" : nil }
        case .restart:
            return try await users.update(web, as: person) {
                $0.taskTemplate.forceUpdate = ($0.taskTemplate.forceUpdate ?? 0) + 1
            }
        case .rollBack(let number): return try await users.rollBack(stack, to: number, as: person)
        }
    }

    private func checkOwners(_ before: Snapshot, _ after: Snapshot, changing stack: String, _ story: Comment) throws {
        for other in Self.ways.keys {
            let record = try #require(after.get(StackSettings.self, other))
            let owner = try #require(record.owner)
            try #require(owner == before.get(StackSettings.self, other)?.owner, story)
            try #require(after.services(of: other).allSatisfy { $0.team == owner.team }, story)
            guard other != stack else { continue }
            try #require(after.services(of: other) == before.services(of: other), story)
            try #require(after.releases(of: other) == before.releases(of: other), story)
            try #require(record == before.get(StackSettings.self, other), story)
        }
    }

    private mutating func checkProtection(
        of stack: String, _ before: Snapshot, _ after: Snapshot, _ step: Step, _ plan: StackUsers.Plan, _ story: Comment
    ) throws {
        let isProtected = try [before, after].map { snapshot in
            let service = try #require(snapshot.all(Service.self).byName[stack + "_web"])
            return try #require(RouteSet(of: service, ProxySettings()).routes.first).protections.contains("allow")
        }
        let isTold = plan.hazards.contains { $0.contains("loses its allow") }
        switch step {
        case .protect(let isOn): try #require(isProtected[1] == isOn, story)
        case .deploy(_, false, _) where isProtected[0]:
            let former = try before.spec(of: try #require(before.releases(of: stack).last))
            let wasInFile = former.definedSpecs[stack + "_web"]?.labels?[Self.protection] != nil
            try #require(isProtected[1] != wasInFile && isTold == wasInFile, story)
            if !wasInFile { keptProtections += 1 }
        default: try #require(!isTold && (isProtected[1] || !isProtected[0]), story)
        }
    }

    private static func differences(_ before: Snapshot, _ after: Snapshot) throws -> [String: [String]] {
        let (old, new) = (before.all(Service.self).byName, after.all(Service.self).byName)
        var result = Dictionary(
            uniqueKeysWithValues: Set(old.keys).symmetricDifference(new.keys).map { ($0, [String]()) })
        for (name, service) in new {
            guard let former = old[name], case let list = try SpecDifference.list(former.spec, service.spec),
                !list.isEmpty
            else { continue }
            result[name] = list.map(\.path)
        }
        return result
    }
}
