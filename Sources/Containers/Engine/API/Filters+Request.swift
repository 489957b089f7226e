package import DockerAPI
package import HTTP
package import Platform

/// Filters as the routes ask for them.
extension QueryFilters {
    /// - Throws: `EngineError.invalid` for what is no filter, and for one that is not in `known`.
    init(_ request: HTTPRequest, known: Set<String>) throws(EngineError) {
        do { try self.init(request.query["filters"], known: known) } catch { throw EngineError(error) }
    }

    /// A filter that is true or false; nil if it is not given.
    func truth(_ name: String) throws(EngineError) -> Bool? {
        do { return try flag(name) } catch { throw EngineError(error) }
    }
}

extension PruneFilters {
    /// - Throws: `EngineError.invalid` for a filter that is not known, or makes no sense.
    package init(_ request: HTTPRequest, besides known: Set<String> = [], now: Timestamp) throws(EngineError) {
        do { try self.init(request.query["filters"], besides: known, now: now) } catch { throw EngineError(error) }
    }
}
