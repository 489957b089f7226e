import DockerAPI
import HTTP
import Model

/// The `filters` of a list call, as the routes ask for them.
extension QueryFilters {
    /// - Throws: `HTTPError` 400 for anything but the two forms, and for a filter that is not in `known`.
    init(_ request: HTTPRequest, known: Set<String>) throws(HTTPError) {
        do { try self.init(request.query["filters"], known: known) } catch {
            throw HTTPError(.badRequest, "\(error)")
        }
    }

    /// Whether a filter is absent, or one of its values does.
    func allow(_ name: String, _ matches: (String) -> Bool) -> Bool { self[name]?.contains(where: matches) ?? true }

    /// A filter that is true or false; nil if it is not given.
    func truth(_ name: String) throws(HTTPError) -> Bool? {
        do { return try flag(name) } catch { throw HTTPError(.badRequest, "\(error)") }
    }

    /// Whether an id begins with one of the values.
    func allowID(_ id: String) -> Bool { allow("id") { id.hasPrefix($0) } }
}
