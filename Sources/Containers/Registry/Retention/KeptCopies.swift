import Model
import Synchronization

/// Fetches the images that this node must keep, one at a time. The list changes often, so a running copy continues as long as its image
/// is in the newest list.
final class KeptCopies: Sendable {
    typealias Copy = @Sendable (ServiceImage) async -> Void

    private struct State {
        /// Of the newest list, those that were not looked at since it came.
        var waiting: [ServiceImage] = []
        var current: (image: ServiceImage, task: Task<Void, Never>)?
        var isRunning = false
    }

    private let copy: Copy
    private let state = Mutex(State())

    /// - Parameter copy: returns at once for an image that is here, and is cancelled when nobody wants it any more.
    init(_ copy: @escaping Copy) { self.copy = copy }

    /// Replaces the list.
    func replace(by images: [ServiceImage]) {
        let (begins, unwanted) = state.withLock { state -> (Bool, Task<Void, Never>?) in
            state.waiting = images.filter { $0.digest != state.current?.image.digest }
            let unwanted = state.current.flatMap { current in
                images.contains { $0.digest == current.image.digest } ? nil : current.task
            }
            defer { state.isRunning = true }
            return (!state.isRunning, unwanted)
        }
        unwanted?.cancel()
        guard begins else { return }
        // Ends with the list.
        Task { while let task = next() { await task.value } }
    }

    /// Begins with the next image; nil if none is left.
    private func next() -> Task<Void, Never>? {
        state.withLock { state in
            guard !state.waiting.isEmpty else {
                (state.current, state.isRunning) = (nil, false)
                return nil
            }
            let image = state.waiting.removeFirst()
            // `replace` cancels it.
            let task = Task { [copy] in await copy(image) }
            state.current = (image, task)
            return task
        }
    }
}
