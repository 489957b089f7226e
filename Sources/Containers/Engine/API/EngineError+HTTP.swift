public import HTTP
public import Images
public import Platform

extension EngineError: HTTPErrorConvertible {
    /// The status that Docker answers with.
    public var httpError: HTTPError {
        let status: HTTPStatus =
            switch code {
            case .notFound: .notFound
            case .conflict: .conflict
            case .invalid: .badRequest
            case .runtime: .internalServerError
            case .unsupported: .notImplemented
            }
        return HTTPError(status, description, reason: reason)
    }
}

extension Program.Failure: HTTPErrorConvertible {
    /// A missing program is 501, as other things that the node cannot do.
    public var httpError: HTTPError {
        HTTPError(
            kind == .missing ? .notImplemented : kind == .diskFull ? .badRequest : .internalServerError, description)
    }
}

extension ImageError: HTTPErrorConvertible {
    /// The status that Docker answers with.
    public var httpError: HTTPError {
        let status: HTTPStatus =
            switch code {
            case .notFound: .notFound
            case .conflict: .conflict
            case .invalid, .corrupt: .badRequest
            case .tooLarge: .contentTooLarge
            case .diskFull: .internalServerError
            case .unsupported: .notImplemented
            case .denied: .unauthorized
            case .unavailable, .interrupted: .badGateway
            }
        return HTTPError(status, description)
    }
}
