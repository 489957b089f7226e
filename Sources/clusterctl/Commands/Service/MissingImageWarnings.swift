import Model
import Platform
import Synchronization

/// Managers warn of an image that they cannot find, and its tasks then fail with the same error. A command that waits for the tasks
/// prints only one of the two.
enum MissingImageWarnings {
    private static let prefix = "Warning: " + WarningStart.missingImage

    /// Holds these warnings back while `body` runs, and then prints those that no failure has made unnecessary.
    static func deferring(
        _ arguments: Arguments, _ session: Session, _ body: (Session) async throws -> Void
    ) async throws {
        guard !arguments.flag("detach") else { return try await body(session) }
        let held = Mutex<[String]>([])
        var inner = session
        inner.console = session.console.filteringErrors { text in
            let isHeld = text.hasPrefix(bytes: prefix)
            held.withLock { warnings in
                if isHeld { warnings.append(text) } else { warnings.removeAll { isRepeated($0, in: text) } }
            }
            return !isHeld
        }
        var failure: (any Error)?
        do { try await body(inner) } catch { failure = error }
        let message = failure.map { "\($0)" } ?? ""
        for warning in held.withLock({ $0 }) where !isRepeated(warning, in: message) {
            session.console.write(Array(warning.utf8), to: .error)
        }
        if let failure { throw failure }
    }

    private static func isRepeated(_ warning: String, in text: String) -> Bool {
        let image = warning.dropFirst(prefix.count).prefix { $0 != "," }
        // These are the words of Docker's API.
        return text.contains("No such image: \(image) ")
    }
}
