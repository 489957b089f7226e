import DockerAPI
import HTTP

extension RegularExpression {
    /// An expression of the Consul API: in a filter, an event or the template of a prepared query.
    ///
    /// - Throws: `HTTPError` 400 that says what is wrong with it.
    init(consul pattern: String) throws(HTTPError) {
        do { try self.init(pattern, Rules(bytes: 512, steps: 2_000, capturesGroups: true)) } catch {
            throw HTTPError(.badRequest, error.description)
        }
    }
}
