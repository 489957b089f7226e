/// How a call has ended, other than well.
///
/// Source: grpc.io, "Status codes" and "gRPC over HTTP2"; google/rpc/status.proto.
public struct GRPCStatus: Error, Equatable, CustomStringConvertible {
    /// Any number may come in.
    public struct Code: Equatable, Sendable {
        public var number: Int

        public static let ok = Code(number: 0)
        public static let cancelled = Code(number: 1)
        public static let unknown = Code(number: 2)
        public static let invalidArgument = Code(number: 3)
        public static let notFound = Code(number: 5)
        public static let resourceExhausted = Code(number: 8)
        public static let unimplemented = Code(number: 12)
        public static let internalError = Code(number: 13)
    }

    /// More about an error, for programs.
    public struct Detail: Equatable, Sendable {
        public var typeURL: String
        public var value: [UInt8]

        public init(typeURL: String, value: [UInt8]) {
            self.typeURL = typeURL
            self.value = value
        }
    }

    public var code: Code
    public var message: String
    public var details: [Detail]

    public init(_ code: Code, _ message: String, details: [Detail] = []) {
        self.code = code
        self.message = message
        self.details = details
    }

    /// The status for any error.
    public init(describing error: any Error) {
        switch error {
        case let status as GRPCStatus: self = status
        case is CancellationError: self.init(.cancelled, "the call was cancelled")
        case let error as ProtobufReader.Malformed: self.init(.invalidArgument, error.description)
        default: self.init(.unknown, String(describing: error))
        }
    }

    public var description: String { message }

    /// `google.rpc.Status`.
    public var encoded: [UInt8] {
        ProtobufWriter.message { status in
            status.integer(1, code.number)
            status.text(2, message)
            for detail in details {
                status.message(3) { any in
                    any.text(1, detail.typeURL)
                    any.data(2, detail.value)
                }
            }
        }
    }

    /// Reads `google.rpc.Status`.
    public init(_ reader: ProtobufReader) throws(ProtobufReader.Malformed) {
        var reader = reader
        self.init(.ok, "")
        while let field = try reader.next() {
            switch field.number {
            case 1: code = Code(number: Int(truncatingIfNeeded: try field.signed()))
            case 2: message = try field.text()
            case 3:
                var (any, detail) = (try field.message(), Detail(typeURL: "", value: []))
                while let field = try any.next() {
                    if field.number == 1 { detail.typeURL = try field.text() }
                    if field.number == 2 { detail.value = try field.bytes() }
                }
                details.append(detail)
            default: break
            }
        }
    }
}
