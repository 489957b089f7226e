import Glibc
public import Platform

/// Where a file has data, and no holes (lseek(2)).
public enum FileData {
    /// `SEEK_DATA` and `SEEK_HOLE`, which Glibc's module hides.
    private static let (nextData, nextHole): (Int32, Int32) = (3, 4)

    /// The runs of data of an open file, one after the other. Moves the descriptor's place.
    public static func extents(of file: Int32, size: Int64) throws(SystemError) -> [Range<Int64>] {
        var (extents, place) = ([Range<Int64>](), Int64(0))
        while place < size {
            let start = Int64(lseek(file, off_t(place), nextData))
            if start < 0 {
                // Only a hole is left.
                if errno == ENXIO { break }
                // A file system that knows no holes.
                guard errno == EINVAL else { throw SystemError.last("lseek") }
                return [0..<size]
            }
            let end = min(size, Int64(lseek(file, off_t(start), nextHole)))
            guard end > start else { break }
            extents.append(start..<end)
            place = end
        }
        return extents
    }
}
