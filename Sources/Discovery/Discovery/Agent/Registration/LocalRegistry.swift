import Platform

/// The services and checks that are registered at this node, and how they stand. Pure: requests, results and the time come in, and
/// `takeNews` says what is to be done.
struct LocalRegistry: Sendable {
    enum Limits {
        static let services = 100_000
        static let checks = 100_000
    }

    /// A check with how it stands.
    struct Check: Sendable, Equatable {
        var definition: CheckDefinition
        var state: CheckState
    }

    /// Changes since the last call. The empty name stands for the node among the services.
    struct News: Sendable {
        /// Services whose registration is another than on disk.
        var registrations: Set<CatalogName> = []
        /// Services with checks that stand otherwise than on disk.
        var results: Set<CatalogName> = []
        /// Checks that have something else to do, or are gone.
        var schedules: Set<CatalogName> = []
        /// Entries that the catalog has to show anew.
        var entries: Set<CatalogEntry> = []
        /// Checks with another output and the same status.
        var outputs: Set<CatalogEntry> = []
    }

    /// By their IDs. Their node is empty.
    private(set) var services: [CatalogName: CatalogService] = [:]
    private(set) var checks: [CatalogName: Check] = [:]
    /// The IDs of a service's checks; those of the node under the empty name.
    private var owned: [CatalogName: Set<CatalogName>] = [:]
    /// Checks that are an alias.
    private(set) var aliases: Set<CatalogName> = []
    /// The IDs of the services that each task has registered.
    private(set) var taskServices: [TaskScope: Set<CatalogName>] = [:]
    private var news = News()

    static let node = CatalogName(exactly: "")

    mutating func takeNews() -> News {
        defer { news = News() }
        return news
    }

    var isEmpty: Bool { services.isEmpty && checks.isEmpty }
    func service(_ id: String) -> CatalogService? { services[CatalogName(exactly: id)] }
    func check(_ id: String) -> Check? { checks[CatalogName(exactly: id)] }

    /// Of a service, or of the node, in the order of their IDs.
    func checks(of service: CatalogName) -> [Check] {
        (owned[service] ?? []).sorted().compactMap { checks[$0] }
    }

    /// The record on disk of a service, or of the node; nil if there is none.
    func registration(of id: CatalogName) -> ServiceRegistration? {
        let service = services[id]
        let checks = checks(of: id).map(\.definition)
        return service == nil && checks.isEmpty ? nil : ServiceRegistration(service: service, checks: checks)
    }

    /// A copy with only the services that a task has registered, and their checks.
    ///
    /// - Parameter rename: gives the ID in the copy for a stored ID.
    func part(of scope: TaskScope, rename: (String) -> String) -> LocalRegistry {
        var part = LocalRegistry()
        for id in taskServices[scope] ?? [] {
            let name = CatalogName(exactly: rename(id.text))
            part.services[name] = services[id]
            part.services[name]?.id = name.text
            for var check in checks(of: id) {
                check.definition.id = rename(check.definition.id)
                check.definition.serviceID = name.text
                part.checks[CatalogName(exactly: check.definition.id)] = check
                part.owned[name, default: []].insert(CatalogName(exactly: check.definition.id))
            }
        }
        return part
    }

    // MARK: Registration

    /// A service with its checks, new or in the place of the one with its ID. Checks that were there stand as before.
    ///
    /// - Parameters:
    ///   - replacesChecks: removes those of its checks that are not among the new ones.
    ///   - pause: before the first run of a check.
    mutating func register(
        _ registration: ServiceRegistration, replacesChecks: Bool, at now: Duration, pause: Duration = .zero
    ) {
        let id = CatalogName(exactly: registration.service?.id ?? "")
        if let service = registration.service, services[id] != service {
            services[id] = service
            if let scope = TaskScope(ofID: service.id) { taskServices[scope, default: []].insert(id) }
            news.registrations.insert(id)
            news.entries.insert(CatalogEntry(service: id))
            // The catalog shows its name and tags with its checks.
            for check in owned[id] ?? [] { news.entries.insert(CatalogEntry(service: id, check: check)) }
        }
        if replacesChecks {
            let kept = Set(registration.checks.map { CatalogName(exactly: $0.id) })
            for check in owned[id] ?? [] where !kept.contains(check) && checks[check]?.definition.kind != .maintenance {
                removeCheck(check)
            }
        }
        for check in registration.checks { register(check, at: now, pause: pause) }
    }

    /// A check of a service that is there, or of the node.
    mutating func register(_ definition: CheckDefinition, at now: Duration, pause: Duration = .zero) {
        let id = CatalogName(exactly: definition.id)
        let service = CatalogName(exactly: definition.serviceID)
        if let known = checks[id], CatalogName(exactly: known.definition.serviceID) != service { removeCheck(id) }
        if var check = checks[id] {
            let isSame = check.definition == definition
            // A word counts anew with each registration; what is run keeps its rhythm.
            if isSame, definition.kind != .ttl { return }
            check.state.redefine(definition, at: now, pause: pause)
            check.definition = definition
            checks[id] = check
            news.schedules.insert(id)
            if isSame { return }
        } else {
            checks[id] = Check(definition: definition, state: CheckState(definition, at: now, pause: pause))
            owned[service, default: []].insert(id)
            news.schedules.insert(id)
            news.results.insert(service)
        }
        if definition.kind == .alias { aliases.insert(id) } else { aliases.remove(id) }
        news.registrations.insert(service)
        news.entries.insert(CatalogEntry(service: service, check: id))
    }

    /// With its checks; false if there is none.
    @discardableResult
    mutating func removeService(_ id: CatalogName) -> Bool {
        guard services[id] != nil else { return false }
        for check in owned[id] ?? [] { removeCheck(check) }
        services[id] = nil
        if let scope = TaskScope(ofID: id.text) {
            taskServices[scope]?.remove(id)
            if taskServices[scope]?.isEmpty == true { taskServices[scope] = nil }
        }
        news.registrations.insert(id)
        news.entries.insert(CatalogEntry(service: id))
        return true
    }

    /// False if there is none.
    @discardableResult
    mutating func removeCheck(_ id: CatalogName) -> Bool {
        guard let check = checks.removeValue(forKey: id) else { return false }
        let service = CatalogName(exactly: check.definition.serviceID)
        owned[service]?.remove(id)
        if owned[service]?.isEmpty == true { owned[service] = nil }
        aliases.remove(id)
        news.schedules.insert(id)
        news.registrations.insert(service)
        news.entries.insert(CatalogEntry(service: service, check: id))
        return true
    }

    // MARK: Results

    /// The result of a run that `advance` asked for.
    mutating func take(_ result: CheckResult, of id: CatalogName, at now: Duration) {
        change(id) { $0.state.take(result, of: $0.definition, at: now) }
    }

    /// Somebody's word on a check with a TTL; false if there is none of that kind.
    mutating func hear(_ result: CheckResult, of id: CatalogName, at now: Duration) -> Bool {
        guard checks[id]?.definition.kind == .ttl else { return false }
        change(id) { $0.state.hear(result, of: $0.definition, at: now) }
        // Its time counts after a restart.
        if let check = checks[id] { news.results.insert(CatalogName(exactly: check.definition.serviceID)) }
        return true
    }

    /// How what the check is an alias of stands.
    mutating func follow(_ result: CheckResult, of id: CatalogName, at now: Duration) {
        change(id) { $0.state.follow(result, at: now) }
    }

    /// Has a check do what is due, and says what somebody else has to do.
    mutating func advance(_ id: CatalogName, to now: Duration) -> CheckState.Due? {
        var due: CheckState.Due?
        change(id) { due = $0.state.advance($0.definition, to: now) }
        return due
    }

    private mutating func change(_ id: CatalogName, _ body: (inout Check) -> Void) {
        guard var check = checks[id] else { return }
        let (status, output) = (check.state.status, check.state.output)
        body(&check)
        checks[id] = check
        news.schedules.insert(id)
        let service = CatalogName(exactly: check.definition.serviceID)
        let entry = CatalogEntry(service: service, check: id)
        if check.state.status != status {
            news.entries.insert(entry)
            news.results.insert(service)
        } else if !check.state.output.hasSameBytes(as: output) {
            news.outputs.insert(entry)
        }
    }

    // MARK: Across restarts

    func records(of service: CatalogName, at now: Duration, wall: Timestamp) -> [String: CheckState.Record] {
        let pairs = checks(of: service).map { ($0.definition.id, $0.state.record(at: now, wall: wall)) }
        return Dictionary(pairs, uniquingKeysWith: { first, _ in first })
    }

    /// Restores the records on disk at the start.
    mutating func restore(
        _ registration: ServiceRegistration, _ records: [String: CheckState.Record], isSameBoot: Bool,
        at now: Duration, wall: Timestamp, pause: Duration
    ) {
        register(registration, replacesChecks: false, at: now, pause: pause)
        for check in registration.checks {
            // What was lost is not known to be well.
            let record = records[check.id] ?? CheckState.Record(status: .critical, output: "", time: wall)
            checks[CatalogName(exactly: check.id)]?.state.restore(
                record, of: check, isSameBoot: isSameBoot, at: now, wall: wall)
        }
    }
}
