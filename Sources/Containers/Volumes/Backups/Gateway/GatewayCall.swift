import HTTP
import Platform

/// A request of restic's REST protocol that a worker may make. No other text of a worker reaches the target.
///
/// Source: restic's documentation, "REST Backend".
struct GatewayCall: Equatable {
    private static let folders = ["data", "index", "snapshots", "locks", "keys"]

    let method: HTTPMethod
    let path: String
    /// The name of the file, which is the SHA-256 of its content; nil for the configuration and for lists.
    let name: String?

    /// The folder of the repository that it is about.
    var folder: String { String(path.dropFirst().cut(byte: "/").before) }

    /// - Parameter onlyLocks: allows no more than `restic unlock` needs.
    /// - Throws: `HTTPError` 403 for all that would change or remove a backup, and for what is not understood.
    init(_ method: HTTPMethod, _ target: String, onlyLocks: Bool) throws(HTTPError) {
        let parts = target.split(byte: "/", omittingEmptySubsequences: false).map(String.init)
        let isRead = method == .get || method == .head
        self.method = method
        path = target
        if target == "/config", isRead {
            name = nil
            return
        }
        guard parts.count == 3, parts[0].isEmpty, Self.folders.contains(parts[1]),
            parts[2].isEmpty || parts[2].utf8.count == 64 && parts[2].utf8.allSatisfy(\.isLowercaseHexDigit)
        else { throw HTTPError(.forbidden, "this is not a file of a repository") }
        name = parts[2].isEmpty ? nil : parts[2]
        let (isLock, isKey) = (parts[1] == "locks", parts[1] == "keys")
        let isChange = name != nil && (method == .post && !isKey && !onlyLocks || method == .delete && isLock)
        guard isChange || isRead && (isLock || isKey || !onlyLocks) else {
            throw HTTPError(
                .forbidden, "a worker may only add to the backups, and only when the leader has asked for it")
        }
    }
}
