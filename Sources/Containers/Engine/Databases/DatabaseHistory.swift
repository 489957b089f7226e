import Platform

/// Where the database servers of tasks have last run on this node. It outlives their containers, as the file `databases.json`.
struct DatabaseHistory: Codable, Sendable, Equatable {
    /// The runs that are kept. The oldest ones are dropped.
    static let limit = 1_000

    private var version = 1
    /// One for each slot, in the order of their starts. The clock may be set back, so the order decides.
    private(set) var runs: [DatabaseRun] = []

    init() {}

    /// A corrupt file counts as empty. The engine adds the containers that it still has.
    init(file: String) throws(EngineError) {
        guard Files.exists(file) else { return }
        do { self = try JSON.decode(Self.self, from: try Files.read(file)) } catch {
            Logger("volumes").error("the history of databases is corrupt", ["file": file, "error": "\(error)"])
        }
        guard version == 1 else { throw EngineError(.unsupported, "\(file) has the unknown version \(version)") }
    }

    /// The last run of the same slot.
    func last(like run: DatabaseRun) -> DatabaseRun? { runs.last { $0.scope == run.scope && $0.slot == run.slot } }

    /// Makes a run the last one of its slot.
    mutating func add(_ given: DatabaseRun) {
        var run = given
        for earlier in runs where earlier.scope == run.scope && [run.slot, given.renamedSlot].contains(earlier.slot) {
            run.follow(earlier)
        }
        run.renamedSlot = given.renamedSlot ?? last(like: run)?.renamedSlot
        runs.removeAll { $0.scope == run.scope && $0.slot == run.slot }
        runs = (runs + [run]).suffix(Self.limit)
    }

    /// Updates `arrivedBy` of the directories that a container's slot has left. Returns whether that has changed anything.
    @discardableResult
    mutating func noteArrivals(leftBy container: ContainerRecord, _ arrival: (DatabaseDirectory) -> String?) -> Bool {
        guard let index = runs.lastIndex(where: { $0.isOfSlot(container) }) else { return false }
        let before = runs[index].left
        for (place, directory) in before.enumerated() { runs[index].left[place].arrivedBy = arrival(directory) }
        return runs[index].left != before
    }

    /// The runs whose data a new one may be expected to have, the most likely first.
    ///
    /// That is the last run of its slot, unless a service that has left the stack has taken over from it since. A slot that is new
    /// here may be any such service under a new name.
    ///
    /// - Parameter stackServices: the services that belong to the stack; nil if they are not known.
    func predecessors(of run: DatabaseRun, stackServices: [String]?) -> [DatabaseRun] {
        let ofScope = runs.filter { $0.scope == run.scope }
        let successor = { (earlier: DatabaseRun) in
            ofScope.drop { $0.slot != earlier.slot }.dropFirst().last { $0.renamedSlot == earlier.slot }
        }
        let hasLeft = { (other: DatabaseRun) in
            other.service != run.service && stackServices?.contains(other.service) == false
        }
        if var last = last(like: run) {
            while let next = successor(last), hasLeft(next) { last = next }
            return [last]
        }
        let likeness = { (other: DatabaseRun) in zip(other.service.utf8, run.service.utf8).prefix { $0 == $1 }.count }
        return ofScope.reversed().filter { other in
            hasLeft(other) && successor(other) == nil
                && (other.product == run.product
                    || other.directories.contains { old in run.directories.contains { $0.target == old.target } })
        }.sorted { likeness($0) > likeness($1) }
    }
}
