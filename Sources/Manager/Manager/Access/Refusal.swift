internal import DockerAPI
internal import Model

/// Why a caller cannot have what it asks for, as the rules below the API say it.
struct Refusal: Error, CustomStringConvertible {
    /// The kind of error, for callers that decide by it.
    enum Code {
        /// The request contradicts itself, the state or a limit.
        case invalid
        case notFound
        /// The caller lacks the right.
        case forbidden
        /// This version cannot do it.
        case unsupported
    }

    let code: Code
    /// In Docker's words where its clients know them.
    let description: String
    let reason: ErrorReason?
    /// The setting of a service that is refused, if it is known.
    private(set) var field: SpecField?

    init(_ code: Code, _ description: String, reason: ErrorReason? = nil) {
        self.code = code
        self.description = description
        self.reason = reason
    }

    /// Runs a check of one setting, and names the setting in its refusal unless that names one already.
    static func naming(_ field: SpecField, _ check: () throws -> Void) throws {
        do { try check() } catch var refusal as Refusal {
            refusal.field = refusal.field ?? field
            throw refusal
        }
    }
}
