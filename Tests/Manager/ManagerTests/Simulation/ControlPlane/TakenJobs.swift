import Glibc
import Platform
import Synchronization

/// The jobs of Swift's tasks and actors, taken from the runtime while a thread simulates: that thread runs them one by one, in the
/// order that the seed draws. Jobs that other threads make go where they always do.
enum TakenJobs {
    /// What the runtime calls the executor of tasks that prefer none.
    private static let generic = unsafeBitCast((0, 0), to: UnownedSerialExecutor.self)

    /// Takes the jobs of this thread from now on.
    static func begin() {
        jobs = []
        thread.store(UInt(pthread_self()), ordering: .relaxed)
        ThreadIsolation.hook = { job, original in
            guard thread.load(ordering: .relaxed) == UInt(pthread_self()) else {
                return ThreadIsolation.pass(job, to: original)
            }
            jobs.append(job)
        }
    }

    static func end() { thread.store(0, ordering: .relaxed) }

    /// Runs one; false where there is none. Mostly it is the oldest, as the machine would have it.
    ///
    /// - Parameter number: any, of the seed.
    static func runOne(_ number: UInt64) -> Bool {
        guard !jobs.isEmpty else { return false }
        let place = number % 4 == 0 ? Int(number / 4 % UInt64(jobs.count)) : 0
        jobs.remove(at: place).runSynchronously(on: generic)
        return true
    }
}

// Beside the type, because a function that the runtime calls can hold on to nothing.
private let thread = Atomic<UInt>(0)
// Of that thread alone.
nonisolated(unsafe) private var jobs: [UnownedJob] = []
