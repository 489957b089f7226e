/// Decides on the size of the pool's file. All numbers are bytes. Pure.
struct PoolGrowth {
    /// For the metadata of btrfs. It is also the usual step of a small pool.
    static let overhead: Int64 = 512 << 20

    private enum Limits {
        /// The file grows by this part of its size when less than half of that is free.
        static let share: Int64 = 5
        /// btrfs needs about this much for a new chunk, so smaller steps are not worth a resize.
        static let chunk: Int64 = 32 << 20
        /// The least step after a refused allocation, whose size is not known.
        static let leap: Int64 = 4 << 30
    }

    let total: Int64
    let free: Int64
    /// The part of the pool that btrfs has not yet assigned to data or to metadata.
    let unallocated: Int64
    /// What the host's disk can give.
    let spare: Int64

    /// The new size; nil to leave the file as it is. It exceeds `total + spare` only if the request cannot be met with less.
    ///
    /// - Parameters:
    ///   - reserved: the sum of the sizes of all volumes.
    ///   - coming: what is about to be written.
    func size(toHold reserved: Int64, adding coming: Int64) -> Int64? {
        let step = max(Self.overhead, total / Limits.share)
        var margin: Int64 = 0
        if free - coming < step / 2 {
            margin = min(coming + step - free, spare)
        } else if unallocated < Limits.chunk {
            // A fallocate beyond the free room fails, and leaves all of that room assigned to data. Its next attempt may fit. The
            // file never shrinks, so a program that keeps asking for too much gets at most half of what the disk has left.
            margin = min(max(total, Limits.leap), (spare - free) / 2)
        }
        let size = max(reserved + Self.overhead, total + coming - free, margin < Limits.chunk ? 0 : total + margin)
        return size > total ? size : nil
    }
}
