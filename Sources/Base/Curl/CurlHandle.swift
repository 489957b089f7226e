import CCurl
import CLinux
import Platform

/// An easy handle of libcurl: it keeps its connections from one transfer to the next.
///
/// Unchecked: `TransferPool` gives it to one transfer at a time, and libcurl allows any thread then.
final class CurlHandle: @unchecked Sendable {
    private static let isReady = curl_global_init(Int(CURL_GLOBAL_DEFAULT)) == CURLE_OK

    let pointer: UnsafeMutableRawPointer
    /// Holds the certificates of `trust` where libcurl can read them only from a file.
    private var authorityFile: Descriptor?

    /// Nil if libcurl has no memory.
    init?() {
        guard Self.isReady, let pointer = curl_easy_init() else { return nil }
        self.pointer = pointer
    }

    deinit { curl_easy_cleanup(pointer) }

    /// Runs the transfer that the options describe, and blocks until it has ended. Nil if it succeeded.
    func perform() -> TransferError? {
        var message = [CChar](repeating: 0, count: Int(CURL_ERROR_SIZE))
        let status = message.withUnsafeMutableBytes { buffer in
            set(CURLOPT_ERRORBUFFER, pointer: buffer.baseAddress)
            defer { set(CURLOPT_ERRORBUFFER, pointer: nil) }
            return curl_easy_perform(pointer)
        }
        guard status != CURLE_OK else { return nil }
        let text = message.withUnsafeBufferPointer { $0.baseAddress.map { String(cString: $0) } ?? "" }
        return TransferError(status, text.isEmpty ? String(cString: curl_easy_strerror(status)) : text)
    }

    /// Restricts transfers to a set of `CURLPROTO_*` bits.
    func allow(protocols: some BinaryInteger) { ccurl_set_protocols(pointer, Int(protocols)) }

    /// Verifies servers with these CA certificates (PEM), which must be the same for all transfers of this handle.
    func trust(_ authorities: [UInt8]) throws(SystemError) {
        guard ccurl_set_blob(pointer, CURLOPT_CAINFO_BLOB, authorities, authorities.count) != CURLE_OK else { return }
        // libcurl before 7.77, as in RHEL 9, lacks that option.
        if authorityFile == nil {
            let file = Descriptor(owning: try checked(cl_memfd_create("authorities", CL_MFD_CLOEXEC), "memfd_create"))
            try Files.write(file.rawValue, authorities, "the CA certificates")
            authorityFile = consume file
        }
        if let number = authorityFile?.rawValue { set(CURLOPT_CAINFO, "/proc/self/fd/\(number)") }
    }

    func set(_ option: CURLoption, _ value: Int) { ccurl_set_long(pointer, option, value) }
    func set(_ option: CURLoption, _ value: Bool) { ccurl_set_long(pointer, option, value ? 1 : 0) }
    func set(_ option: CURLoption, _ value: String) { ccurl_set_text(pointer, option, value) }
    func set(_ option: CURLoption, size: Int64) { ccurl_set_size(pointer, option, curl_off_t(size)) }
    func set(_ option: CURLoption, pointer value: UnsafeMutableRawPointer?) {
        ccurl_set_pointer(pointer, option, value)
    }
}
