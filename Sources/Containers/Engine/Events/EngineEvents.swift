public import Images
public import Platform
import Synchronization

/// The node's recent events, and those who listen for more.
public final class EngineEvents: Sendable {
    /// How many past events are kept.
    public static let memory = 256
    /// Events that one listener may be behind; a slower one is cut off.
    static let backlog = 4_096

    private struct State {
        var recent: [EngineEvent] = []
        var listeners: [UInt64: AsyncStream<EngineEvent>.Continuation] = [:]
        var next: UInt64 = 0
    }

    private let state = Mutex(State())
    /// Held while an event goes to all listeners, so that they get events in the same order.
    ///
    /// `state` must not be held then: the runtime locks a task both to wake and to cancel it, and a cancelled listener needs `state`.
    private let order = Mutex(())

    let time: any TimeSource

    public init(time: any TimeSource) { self.time = time }

    /// Posts an event of this node that happens now.
    public func post(_ type: String, _ action: String, id: String, attributes: [String: String] = [:]) {
        post(EngineEvent(type, action, id: id, attributes: attributes, at: time.wall))
    }

    /// Sends an event to all listeners.
    public func post(_ event: EngineEvent) {
        let late = order.withLock { _ in
            let listeners = state.withLock { state in
                state.recent.append(event)
                if state.recent.count > Self.memory { state.recent.removeFirst() }
                return state.listeners
            }
            return listeners.filter { _, listener in
                if case .dropped = listener.yield(event) { true } else { false }
            }
        }
        for (id, listener) in late {
            forget(id)
            listener.finish()
        }
    }

    /// The recent events, oldest first, and all that follow without a gap. The stream ends with its reader, or when it is too slow.
    public func listen() -> (recent: [EngineEvent], following: AsyncStream<EngineEvent>) {
        let (stream, continuation) = AsyncStream<EngineEvent>.makeStream(
            bufferingPolicy: .bufferingOldest(Self.backlog))
        let (recent, id) = state.withLock { state in
            state.next += 1
            state.listeners[state.next] = continuation
            return (state.recent, state.next)
        }
        continuation.onTermination = { [weak self] _ in self?.forget(id) }
        return (recent, stream)
    }

    private func forget(_ id: UInt64) { state.withLock { $0.listeners[id] = nil } }
}

extension NodeEngine {
    /// Posts what happened to an image, with its labels; `name` is the tag that it is about, if any.
    public func tell(_ action: String, _ image: Image, name: String? = nil) {
        var attributes = image.configuration.execution?.labels ?? [:]
        attributes["name"] = name ?? image.id.description
        containers.events.post("image", action, id: image.id.description, attributes: attributes)
    }
}

extension ContainerEngine {
    /// Posts what happened to a container, with its name, image and labels.
    package func tell(_ action: String, _ id: String, _ more: [String: String] = [:]) {
        guard let record = table[id] else { return }
        var attributes = record.specification.labels
        attributes["image"] = record.specification.image
        attributes["name"] = record.name
        events.post("container", action, id: id, attributes: attributes.merging(more) { $1 })
    }
}
