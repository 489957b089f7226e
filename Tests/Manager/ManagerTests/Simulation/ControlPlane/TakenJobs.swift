import Glibc
import Synchronization

/// The jobs of Swift's tasks and actors, taken from the runtime while a thread simulates: that thread runs them one by one, in the
/// order that the seed draws. Jobs that other threads make go where they always do.
enum TakenJobs {
    fileprivate typealias Original = @convention(thin) (UnownedJob) -> Void
    fileprivate typealias Hook = @convention(thin) (UnownedJob, Original) -> Void

    /// What the runtime calls the executor of tasks that prefer none.
    private static let generic = unsafeBitCast((0, 0), to: UnownedSerialExecutor.self)

    /// Takes the jobs of this thread from now on; false where the runtime does not give them away.
    static func begin() -> Bool {
        // Every job passes here (Concurrency/GlobalExecutor.cpp).
        guard let place = dlsym(dlopen(nil, RTLD_NOW), "swift_task_enqueueGlobal_hook") else { return false }
        jobs = []
        thread.store(UInt(pthread_self()), ordering: .relaxed)
        place.assumingMemoryBound(to: Hook?.self).pointee = { job, original in
            if thread.load(ordering: .relaxed) == UInt(pthread_self()) { jobs.append(job) } else { original(job) }
        }
        return true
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
