import Engine
import HTTP
import Platform

/// A request that matched one of `APIRoutes.container`: `/containers/{id}/...` or `/exec/{exec}/...`.
struct ContainerCall {
    /// The container as the caller names it. An exec's ID begins with that of its container (`ExecIdentifier`).
    let reference: String
    private let request: HTTPRequest

    init(_ request: HTTPRequest) throws(HTTPError) {
        self.request = request
        if let exec = request.captures["exec"] {
            reference = String(exec.prefix(ExecIdentifier.containerCharacters))
        } else {
            reference = try request.capture("id")
        }
    }

    /// The request's target with another name for the container. The ID of an exec stays as it is.
    func target(naming id: String) -> String {
        guard request.captures["exec"] == nil else { return request.target }
        let (version, rest) = request.path.cut(bytes: "/containers/")
        let action = rest?.cut(byte: "/").after.map { "/\($0)" } ?? ""
        let query = request.target.cut(byte: "?").after.map { "?\($0)" } ?? ""
        return "\(version)/containers/\(id)\(action)\(query)"
    }
}
