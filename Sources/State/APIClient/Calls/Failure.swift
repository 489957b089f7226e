/// Why a command failed, and what its user may do about it.
package struct Failure: Error, CustomStringConvertible {
    /// Exit statuses; 64 and 69 are EX_USAGE and EX_UNAVAILABLE of sysexits.h.
    package enum Exit {
        package static let failed: Int32 = 1
        /// Of commands that end as a program in a container does: the program never ran, or could not be run, or was not found.
        package static let notRun: Int32 = 125
        package static let notExecutable: Int32 = 126
        package static let notFound: Int32 = 127
        package static let usage: Int32 = 64
        package static let unreachable: Int32 = 69
    }

    package var message: String
    /// Advice for the user.
    package var hint: String?
    package var exitStatus = Exit.failed
    /// Whether a change was sent and its answer was lost.
    package var isOutcomeUnknown = false

    package init(
        _ message: String, hint: String? = nil, exitStatus: Int32 = Exit.failed, isOutcomeUnknown: Bool = false
    ) {
        self.message = message
        self.hint = hint
        self.exitStatus = exitStatus
        self.isOutcomeUnknown = isOutcomeUnknown
    }

    package var description: String { hint.map { "\(message)\n\($0)" } ?? message }
}
