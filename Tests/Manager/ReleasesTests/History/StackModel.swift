import Model

/// The test's own record of a stack: which definition is in force, and which ones a rollback can return to.
///
/// It follows the steps and their endings. A release that fails never changes the definition in force.
struct StackModel {
    /// A source with the stack's override.
    struct Definition {
        var source = HistorySource()
        /// The variables `LOG` of the override.
        var logs = StackValues()
        /// Whether the override gives the variable `MODE` to `web`.
        var hasMode = false
        /// The image of `web` in the override.
        var image: Program?
        /// The settings of the services when it came into force.
        var values = StackValues()
    }

    let name: String
    let way: StackUsers.Way
    /// Nil before the first release, and after a restore that has failed.
    private(set) var inForce: Definition?
    /// The definitions of the releases that have worked as a whole, by their numbers.
    private(set) var worked: [Int: Definition] = [:]
    /// The source of the last deployment, whether it has worked or not.
    private(set) var lastSource = HistorySource()
    /// Whether a deployment has failed and stays as far as it has come.
    private(set) var isHalfDeployed = false
    /// Whether that deployment is its last release.
    private(set) var hasJustFailed = false
    /// Whether the managers have the sources of failed deployments. A restore brings back only the one in force.
    private var hasFailedSources = false
    /// The values that people have set by hand. No other step uses them.
    private var valuesByHand: Set<String> = []
    /// The override, while no definition is in force.
    private var restored = Definition()

    init(_ name: String, by way: StackUsers.Way) {
        self.name = name
        self.way = way
    }

    /// Whether the deployment of a source is rolled back if it fails.
    func rollsBack(_ source: HistorySource) -> Bool { inForce != nil && (way != .files || source.rollsBack) }

    /// The services that an edit can name. A migration that has failed or was rolled back needs a deployment to run again.
    func editableServices(in view: StackView) -> [String] {
        view.services.filter { service in
            service == "migrate"
                ? !isHalfDeployed && !view.restored.contains(service)
                : service == "web" || inForce?.source.worker != nil || hasFailedSources
        }
    }

    /// The settings in force. An edit of a half-deployed stack keeps what runs, but does not bring that into force.
    func valuesInForce(_ view: StackView) -> [StackValues] {
        guard let inForce else { return [] }
        return [inForce.values] + (isHalfDeployed ? [inForce.source.values(variables: view.variables)] : [])
    }

    /// The settings of a new stack from a source, the override and the variables. Each setting has its value from one of the results.
    func newStack(from source: HistorySource, after before: StackView) -> [StackValues] {
        let override = inForce ?? restored
        var values = source.values(variables: before.variables)
        values.merge(override.logs.filter { !$0.key.hasPrefix("worker.") || source.worker != nil }) { $1 }
        if override.hasMode { values["web.MODE"] = before.variables["MODE"] }
        var results = [values]
        // The image of the override lasts until the source brings another. A half-deployed stack has two sources.
        if let image = override.image, isHalfDeployed || source.web == override.source.web {
            values["web.image"] = "\(image)"
            results = isHalfDeployed ? results + [values] : [values]
        }
        // The upgrade of a template keeps changes by hand.
        if way == .template {
            results.append(values.merging(before.values.filter { valuesByHand.contains($1) }) { $1 })
        }
        return results
    }

    mutating func note(_ step: HistoryStep, _ ending: HistoryStep.Ending, _ after: StackView) {
        if step == .restore {
            worked = [:]
            hasFailedSources = false
        }
        if step.isRelease, ending != .buildFailed { hasJustFailed = false }
        if case .deploy(let source) = step { lastSource = source }
        guard ending == .done else { return noteFailure(of: step, ending) }
        var definition = inForce ?? restored
        switch step {
        case .deploy(let source):
            let isKept =
                isHalfDeployed ? after.values["web.image"] != "\(source.web)" : source.web == definition.source.web
            if !isKept { definition.image = nil }
            definition.source = source
            isHalfDeployed = false
        case .rollBack(let number):
            definition = worked[number] ?? definition
            isHalfDeployed = false
        case .editImage(let program): definition.image = program
        case .editLog(let service, let value): definition.logs["\(service).LOG"] = "\(value)"
        case .setVariable: definition.hasMode = true
        case .restore: break
        default:
            if let named = step.named { valuesByHand.insert(named.value) }
            return
        }
        definition.values = after.values
        inForce = definition
        if !isHalfDeployed, let newest = after.releases.last { worked[newest.number] = definition }
    }

    private mutating func noteFailure(of step: HistoryStep, _ ending: HistoryStep.Ending) {
        guard case .releaseFailed = ending else { return }
        switch step {
        case .deploy(let source) where !rollsBack(source):
            isHalfDeployed = true
            hasJustFailed = true
            hasFailedSources = true
        case .restore:
            restored = inForce ?? restored
            inForce = nil
        default: break
        }
    }
}
