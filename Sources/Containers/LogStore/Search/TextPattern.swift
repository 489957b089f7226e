import CLinux
import CPCRE2
import Glibc
public import Model

/// The text or the regular expression of a search. A plain text is found by memmem(3), everything else by PCRE2.
///
/// It is `Sendable` without a check, because it belongs to one search, whose steps run one after the other.
public final class TextPattern: @unchecked Sendable {
    private enum Limits {
        static let textBytes = 4_096
        /// PCRE2's steps for one line, and its memory for them in KiB. They bound expressions that backtrack without end.
        static let steps: UInt32 = 1_000_000
        static let heap: UInt32 = 16 << 10
    }

    private let text: [UInt8]
    private var code: OpaquePointer?
    private let match = pcre2_match_data_create_8(1, nil)
    private let context = pcre2_match_context_create_8(nil)
    /// Whether a line has exceeded a limit of PCRE2.
    private(set) var hasGivenUp = false

    /// - Throws: `LogsError` that says what is wrong with the text.
    public convenience init(of search: LogSearch) throws(LogsError) {
        try self.init(search.text, isRegex: search.isRegex, ignoresCase: search.ignoresCase)
    }

    init(_ pattern: String, isRegex: Bool = false, ignoresCase: Bool = false) throws(LogsError) {
        text = Array(pattern.utf8)
        guard text.count <= Limits.textBytes, !text.contains(UInt8(ascii: "\n")) else {
            throw LogsError("the text of a search is one line of at most \(Limits.textBytes) bytes")
        }
        guard isRegex || ignoresCase, !text.isEmpty else { return }
        let options =
            PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | (isRegex ? PCRE2_NEVER_BACKSLASH_C : PCRE2_LITERAL)
            | (ignoresCase ? PCRE2_CASELESS : 0)
        var (failure, offset): (Int32, Int) = (0, 0)
        code = pcre2_compile_8(text, text.count, options, &failure, &offset, nil)
        guard code != nil else {
            let message = [UInt8](unsafeUninitializedCapacity: 256) { buffer, count in
                count = max(0, Int(pcre2_get_error_message_8(failure, buffer.baseAddress, buffer.count)))
            }
            throw LogsError("invalid regular expression: \(String(decoding: message, as: UTF8.self)) at byte \(offset)")
        }
        // Where the system allows no generated code, PCRE2 interprets the expression.
        pcre2_jit_compile_8(code, PCRE2_JIT_COMPLETE)
        guard isRegex else { return }
        pcre2_set_match_limit_8(context, Limits.steps)
        pcre2_set_heap_limit_8(context, Limits.heap)
    }

    deinit {
        pcre2_code_free_8(code)
        pcre2_match_data_free_8(match)
        pcre2_match_context_free_8(context)
    }

    /// The offset of the first match; nil if there is none.
    func offset(in bytes: UnsafeRawBufferPointer) -> Int? {
        guard !text.isEmpty, let base = bytes.baseAddress else { return text.isEmpty ? 0 : nil }
        guard let code else { return cl_memmem(base, bytes.count, text, text.count).map { $0 - base } }
        let subject = base.assumingMemoryBound(to: UInt8.self)
        var result = pcre2_match_8(code, subject, bytes.count, 0, 0, match, context)
        if result == PCRE2_ERROR_JIT_STACKLIMIT {
            result = pcre2_match_8(code, subject, bytes.count, 0, PCRE2_NO_JIT, match, context)
        }
        if result < PCRE2_ERROR_NOMATCH { hasGivenUp = true }
        return result >= 0 ? pcre2_get_ovector_pointer_8(match)[0] : nil
    }
}
