import FoundationEssentials
import Platform

extension HTTPResponse {
    /// Accepts a WebSocket (RFC 6455, section 4.2) and hands its bytes to `takeover`. The socket is closed when that returns.
    ///
    /// - Throws: `HTTPError` 400 for a request that opens none, 403 for one that another site's page has a browser send.
    public static func webSocket(_ request: HTTPRequest, _ takeover: @escaping Takeover) throws(HTTPError)
        -> HTTPResponse
    {
        guard request.method == .get, request.upgradeProtocol?.lowercased() == "websocket",
            let key = request.headers["Sec-WebSocket-Key"], !key.isEmpty
        else { throw HTTPError(.badRequest, "this address needs a WebSocket: \"Upgrade: websocket\" is missing") }
        guard request.headers["Sec-WebSocket-Version"] == "13" else {
            throw HTTPError(
                .badRequest, "only version 13 of the WebSocket protocol is supported",
                headers: ["Sec-WebSocket-Version": "13"])
        }
        try refuseOtherSites(request)
        let accept = Data(Digest.sha1(Array((key + Self.webSocketID).utf8))).base64EncodedString()
        return .hijack(request, headers: ["Sec-WebSocket-Accept": accept]) { stream in
            let socket = WebSocketStream(stream)
            try await takeover(socket)
            try await socket.shutdownWrite()
        }
    }

    private static let webSocketID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

    /// Browsers let any page open a socket to any address, with the user's certificate. They say whose page it is.
    static func refuseOtherSites(_ request: HTTPRequest) throws(HTTPError) {
        guard let origin = request.headers["Origin"], let host = request.headers["Host"] else { return }
        let site = origin.cut(bytes: "//").after.map(String.init) ?? origin
        guard site.lowercased() == host.lowercased() else {
            throw HTTPError(.forbidden, "pages of \(origin.prefix(200)) may not open a WebSocket here")
        }
    }
}
