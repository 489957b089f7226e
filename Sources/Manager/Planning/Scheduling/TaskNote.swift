package import Model

/// What managers write into the error of a task: a text for people, and what it means.
package struct TaskNote: Equatable, CustomStringConvertible {
    package let description: String
    /// Nil if no program acts on it.
    let reason: TaskReason?

    package init(_ text: String, _ reason: TaskReason? = nil) {
        description = text
        self.reason = reason
    }

    /// For a task that cannot go to the node of its data.
    static func leftData(on place: String) -> TaskNote { TaskNote("volume data stays on node \(place)", .leftData) }

    /// The status that an agent reports, with the note that the agent does not know: why the task was stopped, or for as long as it
    /// runs, where its data is.
    package static func kept(from former: TaskStatus, in status: TaskStatus) -> TaskStatus {
        guard status.error?.isEmpty != false,
            former.reason == .displaced || former.reason == .leftData && !status.state.isTerminal
        else { return status }
        var result = status
        result.error = former.error
        result.reason = former.reason
        return result
    }
}

extension TaskStatus {
    /// Sets the error and its reason.
    package mutating func note(_ note: TaskNote?) {
        error = note?.description
        reason = note?.reason
    }
}
