import Platform

/// The checkout that the tests were built from.
public enum Project {
    /// Its top folder.
    public static let root = Files.parent(of: Files.parent(of: Files.parent(of: #filePath)))
}
