package import DockerAPI
package import Model

/// Why a caller cannot have what it asks for, as the rules below the API say it.
package struct Refusal: Error, CustomStringConvertible {
    /// The kind of error, for callers that decide by it.
    package enum Code {
        /// The request contradicts itself, the state or a limit.
        case invalid
        case notFound
        /// The caller lacks the right.
        case forbidden
        /// This version cannot do it.
        case unsupported
    }

    package let code: Code
    /// In Docker's words where its clients know them.
    package let description: String
    package let reason: ErrorReason?
    /// The setting of a service that is refused, if it is known.
    package private(set) var field: SpecField?

    package init(_ code: Code, _ description: String, reason: ErrorReason? = nil) {
        self.code = code
        self.description = description
        self.reason = reason
    }

    /// Runs a check of one setting, and names the setting in its refusal unless that names one already.
    package static func naming(_ field: SpecField, _ check: () throws -> Void) throws {
        do { try check() } catch var refusal as Refusal {
            refusal.field = refusal.field ?? field
            throw refusal
        }
    }
}
