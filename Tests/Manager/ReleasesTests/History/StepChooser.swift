import Model

@testable import ManagerTestSupport

/// Draws the steps of a history, so that a third of the releases fail.
struct StepChooser {
    /// The ways in which a deployment fails. They take turns.
    enum Fault: CaseIterable { case build, migration, oneService, timeLimit }

    private(set) var random: SeededRandom
    /// The number of values handed out. Each edit has a new one, so that it always changes something.
    private var values = 100
    private var faults = 0

    init(seed: UInt64) { random = SeededRandom(seed: seed) }

    mutating func pick<Element>(_ elements: [Element]) -> Element { elements[random.below(elements.count)] }
    mutating func chance(_ percent: Int) -> Bool { random.chance(percent) }

    /// - Parameter needsFailure: whether less than a third of the releases have failed so far.
    mutating func step(for stack: StackModel, _ view: StackView, needsFailure: Bool) -> HistoryStep {
        guard let inForce = stack.inForce else { return .deploy(changed(stack.lastSource)) }
        values += 1
        let servers = view.services.filter { $0 != "migrate" }
        let broken = servers.filter { Program(tag: view.values["\($0).image"] ?? "").fate != .works }
        if let service = broken.first, chance(25) { return .repair(service: service, Program(version: values)) }
        if needsFailure, chance(stack.isHalfDeployed ? 20 : 50) {
            guard chance(stack.isHalfDeployed ? 70 : 20) else {
                return .deploy(breaking(changed(inForce.source), by: stack.way))
            }
            return .editImage(Program(version: values, fate: pick([.crashes, .hangs])))
        }
        if stack.isHalfDeployed, chance(40) { return edit(of: stack.editableServices(in: view)) }
        // A protection by hand has to outlast files that say nothing new about it.
        if view.audience ?? .everybody < inForce.source.audience ?? .everybody, chance(30) {
            return .deploy(changed(inForce.source))
        }
        let targets = view.releases.map(\.number).filter { stack.worked[$0] != nil }.suffix(4)
        switch random.below(20) {
        case 0...3: return .deploy(changed(inForce.source))
        case 4: return .deploy(inForce.source)
        case 5: return .deploy(stack.lastSource)
        case 6...9: return edit(of: stack.editableServices(in: view))
        case 10: return .storeVariable(values)
        case 11: return chance(50) ? .setUserByHand(values) : .repair(service: pick(servers), Program(version: values))
        case 12, 13: return view.routed.isEmpty ? .restart : .protectByHand(pick([.office, .office, .partners, nil]))
        case 14: return .restart
        case 15...17 where !targets.isEmpty: return .rollBack(to: pick(Array(targets)))
        default: return .restore
        }
    }

    private mutating func edit(of services: [String]) -> HistoryStep {
        guard chance(50) else { return .editLog(service: pick(services), value: values) }
        return pick([.editImage(Program(version: values)), .setVariable(values)])
    }

    /// A source that works, and has some other settings.
    private mutating func changed(_ former: HistorySource) -> HistorySource {
        var source = former
        source.breaksBuild = false
        if source.migration.fate != .works || chance(50) { source.migration = version() }
        if source.web.fate != .works || chance(50) { source.web = version() }
        if source.worker?.fate ?? .works != .works || chance(50) { source.worker = chance(60) ? version() : nil }
        if chance(30) { source.hasUploads.toggle() }
        if source.worker == nil || chance(40) { source.routed = source.worker != nil && chance(60) ? "worker" : "web" }
        if chance(40) { source.audience = pick([.office, .office, .partners, .everybody, nil]) }
        source.rollsBack = chance(40)
        return source
    }

    private mutating func breaking(_ working: HistorySource, by way: StackUsers.Way) -> HistorySource {
        var source = working
        switch Fault.allCases[faults % Fault.allCases.count] {
        // A template builds nothing, so the next stack gets this turn.
        case .build where way == .template:
            source.web.fate = .crashes
            return source
        case .build: source.breaksBuild = true
        case .migration: source.migration.fate = .crashes
        case .oneService where chance(60): source.worker = Program(version: version().version, fate: .crashes)
        case .oneService: source.web.fate = .crashes
        case .timeLimit where chance(40): source.migration.fate = .hangs
        case .timeLimit: source.web.fate = .hangs
        }
        faults += 1
        return source
    }

    private mutating func version() -> Program { Program(version: 1 + random.below(3)) }
}
