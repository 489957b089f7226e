internal import CLinux
internal import Glibc
internal import Synchronization

/// Gives the calling thread namespaces, a working directory or a file owner of its own. That thread must end after its work.
///
/// A new thread inherits all of these from its creator, and Swift's pool creates its threads on whichever thread wakes a task. Unrelated
/// tasks would then run in a container's namespace. So an isolated thread wakes tasks and starts threads through a relay, which has the
/// settings of the process.
package enum ThreadIsolation {
    /// The runtime's function that passes a job to the pool.
    package typealias Enqueue = @convention(thin) (UnownedJob) -> Void
    package typealias Hook = @convention(thin) (UnownedJob, Enqueue) -> Void

    /// The runtime does not call `hook`.
    package struct UnsupportedRuntime: Error, CustomStringConvertible {
        package var description: String {
            "this Swift runtime ignores swift_task_enqueueGlobal_hook, so the daemon's threads could run in the namespaces of "
                + "containers. Install a released package, or build Martlet with a Swift version that the manual lists as tested"
        }
    }

    private static let relay = Mutex<EventLoop?>(nil)

    /// Its value is the relay on an isolated thread, and nil on other threads.
    private static let key: pthread_key_t = makeKey()
    /// Its value is not nil on a thread that has passed a job to the relay.
    private static let hasRelayedKey: pthread_key_t = makeKey()

    /// The runtime passes each job for the pool to this function, if it is set.
    package static var hook: Hook? {
        get { cl_enqueue_hook().assumingMemoryBound(to: Hook?.self).pointee }
        set { cl_enqueue_hook().assumingMemoryBound(to: Hook?.self).pointee = newValue }
    }

    /// Checks that a task which an isolated thread starts goes through the relay, and then runs. `hook` is undocumented, so a new runtime
    /// may stop calling it.
    ///
    /// - Parameter startTask: tests replace it to bypass the hook.
    /// - Throws: `UnsupportedRuntime`, or `SystemError` if no thread can be started.
    package static func verify(
        // The task is empty, and is awaited below.
        startTask: @escaping @Sendable () -> Task<Void, Never> = { Task.detached {} }
    ) async throws {
        let task: Task<Void, Never> = try await runOnThread(named: "isolation-check") {
            try begin()
            let task: Task<Void, Never> = startTask()
            guard pthread_getspecific(hasRelayedKey) != nil else { throw UnsupportedRuntime() }
            return task
        }
        await task.value
    }

    /// Calls unshare(2).
    package static func unshare(_ flags: Int32, _ subject: String) throws(SystemError) {
        try begin()
        try checked(cl_unshare(flags), "unshare", subject)
    }

    /// Gives the thread its own mount namespace, so that its mounts end with it.
    package static func unshareMounts() throws(SystemError) {
        try unshare(CLONE_NEWNS | CLONE_FS, "mount namespace")
        try checked(cl_mount("none", "/", "none", UInt(MS_REC | MS_PRIVATE), nil), "mount", "/")
    }

    /// Calls setns(2).
    package static func enter(_ namespace: borrowing Descriptor, kind: Int32, _ subject: String) throws(SystemError) {
        try begin()
        try checked(cl_setns(namespace.rawValue, kind), "setns", subject)
    }

    /// Sets the user and the group of the thread's new files.
    static func setFileOwner(_ id: UInt32) throws(SystemError) {
        try begin()
        try checked(cl_set_file_owner(id), "setfsuid", "\(id)")
    }

    /// Nil unless the calling thread is isolated.
    static var currentRelay: EventLoop? {
        pthread_getspecific(key).map { Unmanaged<EventLoop>.fromOpaque($0).takeUnretainedValue() }
    }

    /// Passes a job to the pool. A simulation that sets `hook` calls this for the jobs that it does not take.
    package static func pass(_ job: UnownedJob, to enqueue: Enqueue) {
        guard let relay = currentRelay else { return enqueue(job) }
        pthread_setspecific(hasRelayedKey, Unmanaged.passUnretained(relay).toOpaque())
        relay.submit { enqueue(job) }
    }

    private static func makeKey() -> pthread_key_t {
        var key = pthread_key_t()
        let status: Int32 = pthread_key_create(&key, nil)
        precondition(status == 0, "no thread key is left")
        return key
    }

    /// The first call starts the relay, before any thread is isolated.
    private static func begin() throws(SystemError) {
        let loop: EventLoop = try relay.withLock { relay throws(SystemError) in
            if let relay { return relay }
            let loop = try EventLoop(name: "isolation-relay")
            if hook == nil { hook = { ThreadIsolation.pass($0, to: $1) } }
            relay = loop
            return loop
        }
        let status: Int32 = pthread_setspecific(key, Unmanaged.passUnretained(loop).toOpaque())
        guard status == 0 else { throw SystemError(errno: status, call: "pthread_setspecific", subject: loop.name) }
    }
}
