import Glibc
import HTTP
import Images
import Platform

/// An error of a registry, as its clients read it (OCI distribution specification, "Error codes").
struct RepositoryError: Error, Sendable, CustomStringConvertible {
    /// As the specification spells them.
    enum Code: String, Sendable {
        case blobUnknown = "BLOB_UNKNOWN"
        case uploadInvalid = "BLOB_UPLOAD_INVALID"
        case uploadUnknown = "BLOB_UPLOAD_UNKNOWN"
        case digestInvalid = "DIGEST_INVALID"
        case manifestBlobUnknown = "MANIFEST_BLOB_UNKNOWN"
        case manifestInvalid = "MANIFEST_INVALID"
        case manifestUnknown = "MANIFEST_UNKNOWN"
        case nameInvalid = "NAME_INVALID"
        case nameUnknown = "NAME_UNKNOWN"
        case sizeInvalid = "SIZE_INVALID"
        case tagInvalid = "TAG_INVALID"
        case unauthorized = "UNAUTHORIZED"
        case denied = "DENIED"
        case unsupported = "UNSUPPORTED"
        case tooManyRequests = "TOOMANYREQUESTS"
        case unavailable = "UNAVAILABLE"
        case unknown = "UNKNOWN"
    }

    private struct Answer: Encodable {
        struct Entry: Encodable {
            var code: String
            var message: String
        }
        var errors: [Entry]
    }

    let status: HTTPStatus
    let code: Code
    let description: String
    let headers: HTTPHeaders

    init(_ status: HTTPStatus, _ code: Code, _ message: String, headers: HTTPHeaders = HTTPHeaders()) {
        self.status = status
        self.code = code
        self.headers = headers
        description = message
    }

    private static let diskFull = HTTPStatus(507, "Insufficient Storage")

    /// The same of any error.
    init(describing error: any Error) {
        switch error {
        case let error as RepositoryError: self = error
        case let error as ImageError:
            let (status, code): (HTTPStatus, Code) =
                switch error.code {
                case .notFound: (.notFound, .manifestUnknown)
                case .invalid, .corrupt, .unsupported: (.badRequest, .manifestInvalid)
                case .tooLarge: (.contentTooLarge, .sizeInvalid)
                case .conflict: (.conflict, .unknown)
                case .denied: (.forbidden, .denied)
                case .diskFull: (Self.diskFull, .unknown)
                case .unavailable, .interrupted: (.serviceUnavailable, .unavailable)
                }
            self.init(status, code, error.description)
        case let error as SystemError where error.errno == ENOSPC || error.errno == EDQUOT:
            self.init(
                Self.diskFull, .unknown,
                "no space left on this node. Free some, for example with 'clusterctl image prune'")
        default:
            let error = HTTPError(describing: error)
            let code: Code =
                switch error.status {
                case .unauthorized: .unauthorized
                case .forbidden: .denied
                case .methodNotAllowed, .notImplemented: .unsupported
                case .contentTooLarge: .sizeInvalid
                case .tooManyRequests: .tooManyRequests
                case .serviceUnavailable: .unavailable
                default: .unknown
                }
            self.init(error.status, code, error.description, headers: error.headers)
        }
    }

    /// As it goes to the client.
    var response: HTTPResponse {
        var headers = headers
        headers["Content-Type"] = "application/json"
        let answer = Answer(errors: [.init(code: code.rawValue, message: description)])
        return HTTPResponse(status, headers: headers, body: HTTPBody((try? JSON.encode(answer)) ?? []))
    }
}
