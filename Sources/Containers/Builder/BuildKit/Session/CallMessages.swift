import GRPC

/// The messages from the other end of a call.
struct CallMessages: AsyncSequence, Sendable {
    typealias Element = [UInt8]

    let call: GRPCCall
    /// Converts each message.
    let read: @Sendable ([UInt8]) throws -> [UInt8]

    struct Iterator: AsyncIteratorProtocol {
        fileprivate let messages: CallMessages

        mutating func next() async throws -> [UInt8]? { try await messages.call.receive().map(messages.read) }
    }

    func makeAsyncIterator() -> Iterator { Iterator(messages: self) }
}
