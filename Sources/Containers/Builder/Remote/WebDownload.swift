import CLinux
import Curl
import Engine
import Glibc
import HTTP
import Images
import Platform

/// A file that `ADD` gets from a web server.
struct WebDownload: Sendable {
    private static let redirects = 10

    let address: WebAddress
    /// The expected digest of the content; nil for any.
    let checksum: ContentDigest?
    /// Has the proxies.
    let settings: RegistrySettings
    /// Bytes that the file may have.
    let limit: Int64

    init(
        _ text: String, checksum: String?, _ settings: RegistrySettings, limit: Int64
    ) throws(EngineError) {
        guard let address = WebAddress(text) else {
            throw EngineError(
                .invalid, "\(text.prefix(200)) cannot be read by ADD: use an http or https URL without a user name")
        }
        self.address = address
        self.checksum = checksum.flatMap { ContentDigest($0) }
        self.settings = settings
        self.limit = limit
    }

    /// The file's name: the last part of the URL's path; nil if there is none.
    var name: String? {
        let path = address.target.prefix { $0 != "?" }
        guard let last = path.split(byte: "/", omittingEmptySubsequences: false).last, !last.isEmpty else { return nil }
        guard let name = try? PercentCoding.decode(String(last)), name != ".", name != "..", name.utf8.count <= 255,
            !name.utf8.contains(UInt8(ascii: "/"))
        else { return nil }
        return name
    }

    /// Writes the file to `path`, as Docker has it: for its owner alone, and with the server's time. Answers its digest.
    func run(to path: String, through content: ContentStore) async throws -> ContentDigest {
        let (limit, subject, checksum) = (limit, address.text, checksum)
        let writer = try await runOnThread(named: "download") {
            try content.makeWriter(limit: limit, subject: subject)
        }
        let response = try await fetch { try writer.write($0) }
        return try await runOnThread(named: "download") {
            let file = try writer.finish()
            guard checksum == nil || checksum == file.digest else {
                throw EngineError(
                    .invalid, "\(subject) has the checksum \(file.digest), not \(checksum?.description ?? "")")
            }
            try Files.rename(file.path, to: path)
            var time = timespec()
            time.tv_sec = Int(response.lastModified?.seconds ?? 0)
            try checked(utimensat(AT_FDCWD, path, [time, time], 0), "utimensat", path)
            return file.digest
        }
    }

    private func fetch(_ sink: @escaping TransferRequest.Sink) async throws -> TransferResponse {
        let transfers = TransferPool()
        var request = TransferRequest(address: address)
        request.sink = { _ in sink }
        for _ in 0...Self.redirects {
            let response: TransferResponse
            do {
                response = try await transfers.send(request, connection(to: request.address))
            } catch let error as TransferError {
                throw EngineError(.invalid, "\(request.address) cannot be downloaded: \(error)")
            }
            if response.isSuccess { return response }
            guard [301, 302, 303, 307, 308].contains(response.status), let location = response["location"] else {
                throw EngineError(.invalid, "\(request.address) cannot be downloaded: status code \(response.status)")
            }
            guard let next = response.address.resolving(location) else {
                throw EngineError(.invalid, "\(request.address) redirects to an invalid address")
            }
            // A checksum proves the content, however it comes.
            guard next.scheme == request.address.scheme || next.scheme == "https" || checksum != nil else {
                throw EngineError(
                    .invalid,
                    "\(request.address) redirects to \(next), which is not encrypted. Use --checksum to allow it")
            }
            request.address = next
        }
        throw EngineError(.invalid, "\(address) redirects more than \(Self.redirects) times")
    }

    private func connection(to address: WebAddress) -> TransferSettings {
        var result = TransferSettings()
        guard !address.isLoopback else { return result }
        result.proxy = address.scheme == "https" ? settings.httpsProxy : settings.httpProxy
        result.withoutProxy = settings.withoutProxy
        return result
    }
}
