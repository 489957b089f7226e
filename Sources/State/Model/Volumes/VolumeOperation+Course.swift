extension VolumeOperation {
    /// The phases of one kind of operation, and its effect on the two nodes.
    public struct Course: Sendable {
        /// Where the target gets the data.
        public enum Origin: Sendable {
            case source, standbyCopy, backup
            /// Data on the node itself.
            case snapshot
        }

        /// The kind's name in the API.
        public let name: String
        public let origin: Origin
        /// The phases in which tasks may run with the volumes, in their order.
        let phasesWithTasks: [Phase]
        /// The phases after those, in which no task may start. The outcome follows.
        let phasesWithoutTasks: [Phase]
        /// The phases in which a user may cancel it.
        let cancellablePhases: [Phase]
        /// The reason with which a source sets its volumes aside when another node has taken over.
        public let formerData: NodeVolume.SetAside
    }

    /// The rules of its kind.
    public var course: Course {
        switch kind {
        case .move:
            Course(
                name: "move", origin: .source, phasesWithTasks: [.waiting, .copying],
                phasesWithoutTasks: [.stopping, .finishing],
                cancellablePhases: [.waiting, .copying, .stopping, .finishing], formerData: .moved)
        case .promotion:
            Course(
                name: "promotion", origin: .standbyCopy, phasesWithTasks: [],
                phasesWithoutTasks: [.waiting, .finishing], cancellablePhases: [.waiting], formerData: .diverged)
        case .restore:
            Course(
                name: "restore", origin: .snapshot, phasesWithTasks: [.waiting],
                phasesWithoutTasks: [.stopping, .finishing], cancellablePhases: [.waiting, .stopping],
                formerData: .replaced)
        case .conversion:
            Course(
                name: "conversion", origin: .snapshot, phasesWithTasks: [.waiting],
                phasesWithoutTasks: [.stopping, .finishing], cancellablePhases: [.waiting, .stopping],
                formerData: .moved)
        case .undo:
            // In `copying`, the node checks that it still has the previous data.
            Course(
                name: "undo", origin: .snapshot, phasesWithTasks: [.waiting, .copying],
                phasesWithoutTasks: [.stopping, .finishing], cancellablePhases: [.waiting, .copying, .stopping],
                formerData: .replaced)
        case .recovery:
            Course(
                name: "recovery", origin: .backup, phasesWithTasks: [.waiting, .copying],
                phasesWithoutTasks: [.stopping, .finishing], cancellablePhases: [.waiting, .copying, .stopping],
                formerData: .replaced)
        }
    }

    /// Whether no task may start with its volumes.
    public var holdsTasks: Bool { course.phasesWithoutTasks.contains(phase) }

    /// Whether the target has completed the phase `copying`, which is still the present one.
    public var hasCopied: Bool {
        phase == .copying && steps[targetID]?.phase == .copying && steps[targetID]?.error == nil
    }

    /// Whether a user may cancel it. Once the target has finished, the planner may have written a part of the outcome.
    public var isCancellable: Bool {
        course.cancellablePhases.contains(phase) && steps[targetID]?.phase != .finishing
    }

    /// Goes to the next phase of its kind. The last one is followed by `done`.
    public mutating func advance() {
        guard !phase.isOver else { return }
        phase = (course.phasesWithTasks + course.phasesWithoutTasks).drop { $0 != phase }.dropFirst().first ?? .done
    }
}
