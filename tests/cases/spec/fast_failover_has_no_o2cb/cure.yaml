storage.ocfs2.stack: pcmk
