import DockerAPI

/// Why a command failed, and what its user may do about it.
struct Failure: Error, CustomStringConvertible {
    /// Exit statuses; 64 and 69 are EX_USAGE and EX_UNAVAILABLE of sysexits.h.
    enum Exit {
        static let failed: Int32 = 1
        /// Of commands that end as a program in a container does: the program never ran, or could not be run, or was not found.
        static let notRun: Int32 = 125
        static let notExecutable: Int32 = 126
        static let notFound: Int32 = 127
        static let usage: Int32 = 64
        static let unreachable: Int32 = 69
    }

    var message: String
    /// Advice for the user.
    var hint: String?
    var exitStatus = Exit.failed
    /// Whether a change was sent and its answer was lost.
    var isOutcomeUnknown = false

    init(_ message: String, hint: String? = nil, exitStatus: Int32 = Exit.failed, isOutcomeUnknown: Bool = false) {
        self.message = message
        self.hint = hint
        self.exitStatus = exitStatus
        self.isOutcomeUnknown = isOutcomeUnknown
    }

    var description: String { hint.map { "\(message)\n\($0)" } ?? message }
}

/// The end of a program in a container, which is the command's own; nothing is to be said about it.
struct ProgramExit: Error {
    var status: Int32
}

/// An error that the daemon answered with.
struct EngineError: Error, CustomStringConvertible {
    /// The HTTP status.
    var status: Int
    var message: String
    /// The kind of error that scripts and commands depend on; nil for others.
    var reason: ErrorReason?

    /// - Parameter reason: as the daemon sent it; earlier versions say it by their message alone.
    init(status: Int, message: String, reason: String? = nil) {
        self.status = status
        self.message = message
        self.reason =
            reason.map { ErrorReason(rawValue: $0) } ?? ErrorReason(status: status, message: message)
    }

    var isNotFound: Bool { status == 404 }

    /// Another change came first: what was read is old.
    var isOutOfSequence: Bool { reason == .outOfSequence }

    /// No manager leads: too few of them reach each other.
    var isWithoutLeader: Bool { reason == .noLeader }

    var description: String { message }
}
