import HTTP
import Platform

/// One file of the page, ready to be served.
struct PageFile: Sendable {
    private static let types: [Substring: String] = [
        "html": "text/html; charset=utf-8", "js": "text/javascript; charset=utf-8", "css": "text/css; charset=utf-8",
        "svg": "image/svg+xml", "png": "image/png", "json": "application/json",
    ]

    private let type: String
    private let plain: [UInt8]
    private let gzip: [UInt8]?
    /// Weak, because both encodings have it (RFC 9110, section 8.8.1).
    private let tag: String

    init(path: String, plain: [UInt8], gzip: [UInt8]? = nil) {
        type = path.split(byte: ".").last.flatMap { Self.types[$0] } ?? "application/octet-stream"
        self.plain = plain
        self.gzip = gzip
        tag = "W/\"\(Digest.hex(Digest.sha256(plain).prefix(12)))\""
    }

    /// The file, or 304 if the client has it. Browsers ask at each load, so they never mix the files of two versions.
    func response(to request: HTTPRequest) -> HTTPResponse {
        var headers: HTTPHeaders = ["ETag": tag, "Cache-Control": "no-cache", "Vary": "Accept-Encoding"]
        if request.headers.tokens(of: "If-None-Match").contains(tag.lowercased()) {
            return HTTPResponse(.notModified, headers: headers)
        }
        headers["Content-Type"] = type
        guard let gzip, request.headers.tokens(of: "Accept-Encoding").contains("gzip") else {
            return HTTPResponse(headers: headers, body: HTTPBody(plain))
        }
        headers["Content-Encoding"] = "gzip"
        return HTTPResponse(headers: headers, body: HTTPBody(gzip))
    }
}
