import Model
import Platform

/// Decides when the node requests the identity token of each task. Times are readings of the monotonic clock. Pure.
struct IdentitySchedule {
    /// The wait before a request without a response is repeated.
    static let retry: Duration = .seconds(5)

    /// The time of the next request, by task ID. A task without an entry is due at once.
    private var due: [String: Duration] = [:]
    /// A flag, so that a response that was already on its way cannot cancel the renewal.
    private var renewsAll = false

    /// Makes all tokens due.
    mutating func renewAll() { renewsAll = true }

    /// Records that a task has got its token.
    mutating func noteToken(of taskID: String, at now: Duration) { due[taskID] = now + TaskIdentity.renewalAge }

    /// The tasks for the next request, and the wait until the one after it; nil if no task needs tokens.
    ///
    /// - Parameter taskIDs: all tasks that need tokens, sorted. The others are forgotten.
    mutating func nextRequest(for taskIDs: [String], at now: Duration) -> (taskIDs: [String], wait: Duration?) {
        let known = renewsAll ? [:] : due
        renewsAll = false
        due = Dictionary(taskIDs.map { ($0, known[$0] ?? now) }) { first, _ in first }
        let requested = Array(taskIDs.filter { due[$0, default: now] <= now }.prefix(TaskIdentity.tasksPerRequest))
        for id in requested { due[id] = now + Self.retry }
        return (requested, due.values.min().map { max(.zero, $0 - now) })
    }
}
