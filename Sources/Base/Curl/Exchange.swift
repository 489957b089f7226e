import CCurl
import Glibc
import Platform
import Synchronization

/// One request and its answer, while libcurl works on them.
///
/// Unchecked: all but `isCancelled` belongs to the thread that runs it.
final class Exchange: @unchecked Sendable {
    private enum Limits {
        static let connectSeconds = 20
        /// Bytes of all header fields.
        static let headerBytes = 64 << 10
        /// Bytes that libcurl reads at once: fewer calls for large layers.
        static let bufferBytes = 256 << 10
    }

    private let request: TransferRequest
    private let isCancelled = Atomic(false)
    private var response: TransferResponse
    private var sink: TransferRequest.Sink?
    private var headerBytes = 0
    /// Whether the head of the final answer is whole.
    private var hasHead = false
    private var failure: (any Error)?
    private var source: BodySource
    private var moved: Int64 = 0
    private var lastMove = MonotonicClock.nanoseconds()

    init(_ request: TransferRequest) {
        self.request = request
        response = TransferResponse(address: request.address)
        source = BodySource(request.body)
    }

    /// From any thread.
    func cancel() { isCancelled.store(true, ordering: .relaxed) }

    /// Blocks until the answer is there.
    func run(on handle: CurlHandle, _ settings: TransferSettings) throws -> TransferResponse {
        try source.open()
        curl_easy_reset(handle.pointer)
        // Nothing of this exchange stays in a handle that others use.
        defer { curl_easy_reset(handle.pointer) }
        let fields = headerList()
        defer { curl_slist_free_all(fields) }
        // Whatever the address says: an empty host and port stand for any.
        let route = request.route.flatMap { curl_slist_append(nil, "::\($0)") }
        defer { curl_slist_free_all(route) }
        try configure(handle, settings)
        handle.set(CURLOPT_CONNECT_TO, pointer: route)
        handle.set(CURLOPT_HTTPHEADER, pointer: fields)
        let error = withExtendedLifetime(self) { handle.perform() }
        if let failure { throw failure }
        if isCancelled.load(ordering: .relaxed) { throw CancellationError() }
        if let error, !(request.acceptsPart && hasHead) { throw error }
        if request.recordsCertificate, let pem = ccurl_get_certificate(handle.pointer) {
            response.certificate = Array(String(cString: pem).utf8)
        }
        return response
    }

    private func headerList() -> UnsafeMutablePointer<curl_slist>? {
        var list: UnsafeMutablePointer<curl_slist>?
        for (name, value) in request.headers where TransferRequest.isToken(name) {
            // What comes from outside may not add fields.
            let plain = String(decoding: value.utf8.filter { $0 >= 0x20 && $0 != 0x7F }, as: UTF8.self)
            // libcurl would leave out a field that ends with the colon.
            list = curl_slist_append(list, plain.isEmpty ? "\(name);" : "\(name): \(plain)")
        }
        // What is in memory is sent at once. libcurl would ask first, and wait a second for servers that do not answer that.
        if case .bytes = request.body { list = curl_slist_append(list, "Expect:") }
        return list
    }

    private func configure(_ handle: CurlHandle, _ settings: TransferSettings) throws {
        let context = Unmanaged.passUnretained(self).toOpaque()
        handle.set(CURLOPT_URL, request.address.text)
        handle.allow(protocols: CURLPROTO_HTTP | CURLPROTO_HTTPS)
        handle.set(
            CURLOPT_HTTP_VERSION, request.usesHTTP2 ? CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE : CURL_HTTP_VERSION_1_1)
        // Some registries, CDNs and proxies refuse requests without one. A field of the request replaces it.
        handle.set(CURLOPT_USERAGENT, "Martlet")
        handle.set(CURLOPT_NOSIGNAL, true)
        handle.set(CURLOPT_CONNECTTIMEOUT, Limits.connectSeconds)
        if let timeout = request.timeout {
            handle.set(CURLOPT_TIMEOUT_MS, Int(max(1, timeout.nanoseconds / 1_000_000)))
        }
        handle.set(CURLOPT_CONNECT_ONLY, request.onlyConnects)
        handle.set(CURLOPT_BUFFERSIZE, Limits.bufferBytes)
        handle.set(CURLOPT_UPLOAD_BUFFERSIZE, Limits.bufferBytes)
        handle.set(CURLOPT_PROXY, settings.proxy.withCredentials)
        handle.set(CURLOPT_NOPROXY, settings.withoutProxy)
        handle.set(CURLOPT_SUPPRESS_CONNECT_HEADERS, true)
        try secure(handle, settings)

        if request.method == .head {
            handle.set(CURLOPT_NOBODY, true)
        } else if request.method != .get || request.body.length > 0 {
            handle.set(CURLOPT_UPLOAD, true)
            handle.set(CURLOPT_CUSTOMREQUEST, request.method.name)
            handle.set(CURLOPT_INFILESIZE_LARGE, size: request.body.length)
        }
        ccurl_set_data_function(handle.pointer, CURLOPT_HEADERFUNCTION) { bytes, size, count, context in
            Exchange.from(context)?.takeHeader(UnsafeRawBufferPointer(start: bytes, count: size * count)) ?? 0
        }
        ccurl_set_data_function(handle.pointer, CURLOPT_WRITEFUNCTION) { bytes, size, count, context in
            Exchange.from(context)?.takeBody(UnsafeRawBufferPointer(start: bytes, count: size * count)) ?? 0
        }
        ccurl_set_data_function(handle.pointer, CURLOPT_READFUNCTION) { bytes, size, count, context in
            Exchange.from(context)?.giveBody(UnsafeMutableRawBufferPointer(start: bytes, count: size * count))
                ?? Int(CURL_READFUNC_ABORT)
        }
        ccurl_set_seek_function(handle.pointer) { context, offset, origin in
            guard origin == SEEK_SET, let exchange = Exchange.from(context) else { return CURL_SEEKFUNC_FAIL }
            exchange.source.position = Int64(offset)
            return CURL_SEEKFUNC_OK
        }
        handle.set(CURLOPT_NOPROGRESS, false)
        ccurl_set_progress_function(handle.pointer) { context, _, downloaded, _, uploaded in
            Exchange.from(context)?.goesOn(Int64(downloaded), Int64(uploaded)) == true ? 0 : 1
        }
        let contexts = [
            CURLOPT_HEADERDATA, CURLOPT_WRITEDATA, CURLOPT_READDATA, CURLOPT_SEEKDATA, CURLOPT_XFERINFODATA,
        ]
        for option in contexts { handle.set(option, pointer: context) }
    }

    private func secure(_ handle: CurlHandle, _ settings: TransferSettings) throws {
        handle.set(CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
        handle.set(CURLOPT_CERTINFO, request.recordsCertificate)
        if !settings.verifies {
            handle.set(CURLOPT_SSL_VERIFYPEER, false)
            handle.set(CURLOPT_SSL_VERIFYHOST, 0)
        } else if !settings.authorities.isEmpty {
            // The folder of the system's CAs stays in force beside them.
            try handle.trust(settings.authorities)
            handle.set(CURLOPT_CAPATH, "/etc/ssl/certs")
        }
        if let certificate = settings.clientCertificate, let key = settings.clientKey {
            handle.set(CURLOPT_SSLCERT, certificate)
            handle.set(CURLOPT_SSLKEY, key)
        }
    }

    // MARK: Called by libcurl

    private static func from(_ context: UnsafeMutableRawPointer?) -> Exchange? {
        context.map { Unmanaged<Exchange>.fromOpaque($0).takeUnretainedValue() }
    }

    /// One line of the head. An interim answer (100) is followed by another head.
    private func takeHeader(_ bytes: UnsafeRawBufferPointer) -> Int {
        headerBytes += bytes.count
        guard headerBytes <= Limits.headerBytes else {
            failure = TransferError(
                reason: .malformed, description: "the header is larger than \(Limits.headerBytes) bytes")
            return 0
        }
        let line = String(decoding: bytes.prefix { $0 != 13 && $0 != 10 }, as: UTF8.self)
        if line.isEmpty {
            hasHead = response.status >= 200
        } else if line.hasPrefix("HTTP/") {
            response.status = line.split(byte: " ").dropFirst().first.flatMap { Int($0) } ?? 0
            response.headers = []
            sink = nil
        } else if let colon = line.utf8.firstIndex(of: UInt8(ascii: ":")) {
            let value = line[line.utf8.index(after: colon)...].drop { $0 == " " || $0 == "\t" }
            response.headers.append((line[..<colon].lowercased(), String(value)))
        }
        return bytes.count
    }

    private func takeBody(_ bytes: UnsafeRawBufferPointer) -> Int {
        do {
            if let open = request.sink, response.isSuccess {
                // Stored once: each time that a closure is taken out and put back, the compiler wraps it once more.
                if sink == nil { sink = try open(response) }
                try sink?(bytes)
            } else {
                let room = request.limit - response.body.count
                guard bytes.count <= room else {
                    if request.acceptsPart {
                        response.body += bytes.prefix(room)
                        return 0
                    }
                    throw TransferError(
                        reason: .malformed, description: "the response is larger than \(request.limit) bytes")
                }
                response.body += bytes
            }
            return bytes.count
        } catch {
            failure = error
            return 0
        }
    }

    private func giveBody(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        do {
            return try source.read(into: buffer)
        } catch {
            failure = error
            return Int(CURL_READFUNC_ABORT)
        }
    }

    /// Asked about once a second, and whenever something moves.
    private func goesOn(_ downloaded: Int64, _ uploaded: Int64) -> Bool {
        if isCancelled.load(ordering: .relaxed) { return false }
        if uploaded > 0 { request.onSent?(uploaded) }
        let now = MonotonicClock.nanoseconds()
        if downloaded + uploaded != moved {
            moved = downloaded + uploaded
            lastMove = now
        }
        guard now - lastMove < request.patience.nanoseconds else {
            failure = TransferError(
                reason: .interrupted,
                description: "no data was received for \(request.patience.components.seconds) seconds")
            return false
        }
        return true
    }
}

extension TransferError {
    init(_ code: CURLcode, _ text: String) {
        let reason: Reason =
            switch code {
            // Most requests have no other time limit of libcurl than that for connecting.
            case CURLE_COULDNT_RESOLVE_HOST, CURLE_COULDNT_RESOLVE_PROXY, CURLE_COULDNT_CONNECT, CURLE_PROXY,
                CURLE_OPERATION_TIMEDOUT:
                .unreachable
            // libcurl has one code for all failed handshakes. Its text quotes OpenSSL if the server sent something that is wrong.
            case CURLE_SSL_CONNECT_ERROR:
                text.cut(bytes: "SSL routines").after != nil && text.cut(bytes: "unexpected eof").after == nil
                    ? .notTLS : .closedInHandshake
            case CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_CERTPROBLEM, CURLE_SSL_CACERT_BADFILE,
                CURLE_SSL_ISSUER_ERROR:
                .untrusted
            case CURLE_UNSUPPORTED_PROTOCOL, CURLE_WEIRD_SERVER_REPLY, CURLE_URL_MALFORMAT: .malformed
            default: .interrupted
            }
        self.init(reason: reason, description: PrivateURL.hidingCredentials(in: text))
    }
}
